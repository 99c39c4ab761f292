// Runs a tunnel service in this namespace: a real sshd, behind nginx with a certificate of an
// authority that only the system's store has.
import { execSync, spawn } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const serviceAddress = '198.18.0.1';
export const sshPort = 2222;
const forwardedPort = 8080;
const hostOf = (name: 'one' | 'two') => `${name}.tunnel.test`;

export class TunnelService {
  origin = '';

  constructor(private readonly folder: string) {
    this.#write(
      'hosts',
      `127.0.0.1 localhost\n${serviceAddress} ${hostOf('one')} ${hostOf('two')}`,
    );
    this.#write(
      'sshd.conf',
      `ListenAddress ${serviceAddress}:${sshPort}
      HostKey ${folder}/host
      AuthorizedKeysFile ${folder}/user.pub
      StrictModes no
      PidFile none
      ClientAliveInterval 10
      ForceCommand cat ${folder}/greeting -`,
    );
    this.#write(
      'ssh.conf',
      `HostName ${serviceAddress}
      Port ${sshPort}
      IdentityFile ${folder}/user
      UserKnownHostsFile ${folder}/known
      StrictHostKeyChecking accept-new
      ExitOnForwardFailure yes
      RequestTTY no`,
    );
    this.#run(`
      for key in host user; do ssh-keygen -q -t ed25519 -N '' -f $key; done
      key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
      openssl req -x509 $key -subj /CN=campus -keyout ca.key -out ca.pem
      openssl req -x509 $key -subj /CN=tunnel -keyout tls.key -out tls.pem -CA ca.pem -CAkey ca.key \\
        -addext 'subjectAltName=DNS:*.tunnel.test' -addext basicConstraints=CA:false
      mount --bind ca.pem /etc/ssl/certs/ca-certificates.crt
      mount --bind hosts /etc/hosts
      mkdir /run/sshd`);
    this.#configure('one');
    spawn('/usr/sbin/sshd', ['-D', '-f', join(folder, 'sshd.conf')], { stdio: 'ignore' });
    this.#run('nginx -c "$PWD/nginx.conf"');
  }

  /** The command to pass to `lull share --tunnel`. */
  get command(): string {
    return `ssh -F ${this.folder}/ssh.conf -R ${forwardedPort}:127.0.0.1:{port} service`;
  }

  /** The flag that makes Chromium trust the service's certificate. */
  get browserFlag(): string {
    const { publicKey } = new X509Certificate(readFileSync(join(this.folder, 'tls.pem')));
    const hash = createHash('sha256').update(publicKey.export({ type: 'spki', format: 'der' }));
    return `--ignore-certificate-errors-spki-list=${hash.digest('base64')}`;
  }

  /** The next session gets another name, and the present one leads nowhere. */
  changeAddress(): void {
    this.#configure('two');
    this.#run('nginx -c "$PWD/nginx.conf" -s reload');
  }

  #configure(name: 'one' | 'two'): void {
    this.origin = `https://${hostOf(name)}`;
    this.#write('greeting', `Help: https://tunnel.test/docs\nForwarding ${this.origin}`);
    this.#write(
      'nginx.conf',
      `pid ${this.folder}/nginx.pid; error_log /dev/null; user root;
      events {}
      http {
        access_log off;
        ssl_certificate tls.pem; ssl_certificate_key tls.key;
        server { listen 443 ssl default_server; return 404; }
        server {
          listen 443 ssl; server_name ${hostOf(name)};
          location / {
            proxy_pass http://127.0.0.1:${forwardedPort};
            proxy_http_version 1.1;
            proxy_buffering off;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection $http_connection;
            proxy_set_header X-Forwarded-For $remote_addr;
          }
        }
      }`,
    );
  }

  #write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), `${text}\n`);
  }

  #run(script: string): void {
    execSync(`set -e; exec 2>>service.log; ${script}`, { cwd: this.folder, stdio: 'ignore' });
  }
}
