"""Certificates for tests, made by the openssl program as operators make them."""
import os
import subprocess
import time


class Authority:
    """In `directory`: ca.crt, and NAME.crt with NAME.key for each that issue() was asked for."""

    def __init__(self, directory: str, name: str = 'ca') -> None:
        self.directory, self.name = directory, name
        self.revoked: list[str] = []
        os.makedirs(directory, exist_ok=True)
        self._run('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', self.path('key'),
                  '-out', self.path('crt'), '-subj', f'/CN={name}', '-days', '30',
                  '-addext', 'keyUsage=critical,digitalSignature,keyCertSign,cRLSign')  # Python 3.13 refuses a CA without it

    def path(self, ending: str) -> str:
        return os.path.join(self.directory, f'{self.name}.{ending}')

    def _run(self, *arguments: str) -> None:
        subprocess.run(['openssl', *arguments], check=True, capture_output=True, cwd=self.directory)

    def issue(self, name: str, hosts: str = 'DNS:localhost,IP:127.0.0.1', into: str | None = None,
              days: tuple[float, float] = (0, 30)) -> tuple[str, str]:
        """The files of a certificate with this CommonName, and of its key. Good from the first to the second of these days, from now."""
        stem = os.path.join(self.directory, into or name)
        with open(stem + '.ext', 'w', encoding='utf-8') as extensions:
            extensions.write(f'subjectAltName={hosts}\nextendedKeyUsage=serverAuth,clientAuth\n')
        self._run('req', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', stem + '.key.new',
                  '-out', stem + '.csr', '-subj', f'/CN={name}')
        if days[0] == 0:
            self._run('x509', '-req', '-in', stem + '.csr', '-CA', self.path('crt'), '-CAkey', self.path('key'), '-CAcreateserial',
                      '-days', str(days[1]), '-extfile', stem + '.ext', '-out', stem + '.crt.new')
        else:
            self._issue_since(stem, days)
        os.replace(stem + '.key.new', stem + '.key')
        os.replace(stem + '.crt.new', stem + '.crt')
        return stem + '.crt', stem + '.key'

    def _issue_since(self, stem: str, days: tuple[float, float]) -> None:
        """`openssl x509` knows no other beginning than now."""
        begins, ends = (time.strftime('%Y%m%d%H%M%SZ', time.gmtime(time.time() + 86400 * day)) for day in days)
        with open(self.path('issued'), 'w', encoding='utf-8'):
            pass
        with open(self.path('issue.cnf'), 'w', encoding='utf-8') as settings:
            settings.write(f'[ca]\ndefault_ca=own\n[own]\ndatabase={self.path("issued")}\nnew_certs_dir={self.directory}\nrand_serial=yes\n'
                           'default_md=sha256\npolicy=any\n[any]\ncommonName=supplied\n')
        self._run('ca', '-batch', '-notext', '-config', self.path('issue.cnf'), '-keyfile', self.path('key'), '-cert', self.path('crt'),
                  '-startdate', begins, '-enddate', ends, '-extfile', stem + '.ext', '-in', stem + '.csr', '-out', stem + '.crt.new')

    def revoke(self, certificate: str) -> None:
        """Adds it to the list that write_revoked() writes."""
        shown = subprocess.run(['openssl', 'x509', '-noout', '-serial', '-in', certificate], check=True, capture_output=True, text=True)
        self.revoked.append(shown.stdout.strip().partition('=')[2])

    def write_revoked(self, file: str) -> None:
        """In DER."""
        database = self.path('index')
        with open(database, 'w', encoding='utf-8') as index:
            for serial in self.revoked:
                index.write(f'R\t400101000000Z\t250101000000Z\t{serial}\tunknown\t/CN=revoked\n')
        with open(self.path('cnf'), 'w', encoding='utf-8') as settings:
            settings.write(f'[ca]\ndefault_ca=own\n[own]\ndatabase={database}\ndefault_md=sha256\ndefault_crl_days=30\n')
        self._run('ca', '-gencrl', '-config', self.path('cnf'), '-keyfile', self.path('key'), '-cert', self.path('crt'),
                  '-out', file + '.pem')
        self._run('crl', '-in', file + '.pem', '-outform', 'DER', '-out', file + '.new')
        os.replace(file + '.new', file)
