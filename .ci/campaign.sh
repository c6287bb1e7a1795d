#!/usr/bin/env bash
# usage: .ci/campaign.sh CPU-MINUTES [FLAG...]
#
# Runs a campaign with fresh seeds for lockstepd and for nine services (docs/service/campaigns.md). Together they use CPU-MINUTES, and each gets
# the FLAGs. The results are in build/campaign. The exit code is 1 if a run failed.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"
. .ci/prepare.sh
if [[ ! ${1-} =~ ^[1-9][0-9]*$ ]]; then
  echo 'usage: .ci/campaign.sh CPU-MINUTES [FLAG...]' >&2
  exit 2
fi
seconds=$(($1 * 60))
shift

# Each simulator, and its share of the time in percent. Together they use every feature of the framework.
simulators=(apps/lockstep/lockstep property_tests/process/service/features_sim property_tests/process/service/accounts_sim apps/examples/queue/jobs_sim
            apps/examples/orders/orders_sim property_tests/process/service/keys_sim property_tests/process/evolution/profiles_sim
            property_tests/process/service/reminders_sim apps/examples/profiles/people_sim apps/examples/ledger/ledger_sim)
shares=(40 8 9 5 5 7 7 8 6 5)

set_up build
configure build ''
quietly "$root/build/build.log" ninja -j "$BUILD_JOBS" -C build "${simulators[@]}"
status=0
for i in "${!simulators[@]}"; do
  "build/${simulators[i]}" campaign "build/campaign/$(basename "${simulators[i]}")" --cpu-limit $((seconds * shares[i] / 100)) "$@" || status=1
done
exit $status
