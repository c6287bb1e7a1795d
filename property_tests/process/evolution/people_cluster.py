"""Real members that run the releases of apps/examples/profiles. The programs PEOPLED and LOCKSTEP are the first two arguments."""
from typing import Any

from property_tests import ROOT
from property_tests.process.evolution.profiles_cluster import LOCKSTEP, ProfilesCluster, messages_of, run

__all__ = ['PeopleCluster', 'people']
people = messages_of(ROOT / 'apps/examples/profiles/profiles.proto')


class PeopleCluster(ProfilesCluster):
    def call(self, method: str, **request: object) -> Any:
        return self.post('m0', '/people.Profiles/' + method, request)

    def tool(self, *words: str) -> Any:
        return run(LOCKSTEP, *words, '--endpoints', self.admin_endpoints)

    def load(self, count: int) -> None:
        """The order of each index has nothing to do with that of the store."""
        with self.channel(self.leader()) as channel:
            for first in range(0, count, 250):
                profiles = [people.Profile(id=number, name=str(number * 7919 % 10007), team=f'team {number % 97}', euros=str(number % 1000))
                            for number in range(first, min(first + 250, count))]
                channel.unary_unary('/people.Profiles/Put')(people.PutRequest(profiles=profiles).SerializeToString(), timeout=60)

    def migrated(self, member: str, migration: str, rows: str = 'read') -> int:
        return int(self.metric(member, f'lockstep_service_migration_rows{{migration="{migration}",rows="{rows}"}}'))
