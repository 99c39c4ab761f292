// The signaling server as a program, and the operator's commands. It prints one line when it is up and ends cleanly on SIGINT and SIGTERM.
// Built to dist/server/main.js, next to the site that it serves.
import { networkInterfaces } from 'node:os';
import { fileURLToPath } from 'node:url';
import { serverCommandOf } from './arguments.ts';
import { optionsFromEnvironment } from './environment.ts';
import { localNetwork, wordsOfLan } from './lan.ts';
import { lanAddresses } from './lan-address.ts';
import { usualCertificateFile } from './lan-certificate.ts';
import { operatorCommand } from './operator-command.ts';
import { startServer, type RunningServer } from './server.ts';

const shutdownMsMax = 1_900;

try {
  const command = serverCommandOf(process.argv.slice(2), process.env);
  if (command.kind === 'start') await serve(command);
  else await operatorCommand(command.args, { directory: process.env.OPERATOR_DIRECTORY, say: console.log, now: Date.now });
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

async function serve({ environment, lan: wanted }: { environment: NodeJS.ProcessEnv; lan: boolean }): Promise<void> {
  const siteDirectory = environment.SITE_DIRECTORY || fileURLToPath(new URL('../site', import.meta.url));
  const previousSitesDirectory = environment.PREVIOUS_SITES || fileURLToPath(new URL('../previous', import.meta.url));
  const report = (message: string) => console.error(message);
  const options = optionsFromEnvironment(environment);
  const lan = wanted
    ? await localNetwork(
        lanAddresses(networkInterfaces()),
        { host: environment.HOST ?? '', tls: options.tls },
        usualCertificateFile(environment),
        Date.now(),
      )
    : undefined;
  const server = await startServer({ ...options, ...lan?.options, siteDirectory, previousSitesDirectory, report });
  endOnSignals(server);
  if (lan === undefined) return console.log(`Lull is at ${server.url}`);
  const url = `https://${lan.address}:${server.port}`;
  console.log(`Lull is at ${url}`);
  if (lan.problem !== '') report(lan.problem);
  console.log(await wordsOfLan(lan, url, process.stdout.isTTY));
}

function endOnSignals(server: RunningServer): void {
  let ending = false;
  const end = () => {
    // A second signal means that the person is in a hurry.
    if (ending) process.exit(0);
    ending = true;
    setTimeout(() => process.exit(0), shutdownMsMax).unref();
    server.close().then(
      () => process.exit(0),
      () => process.exit(0),
    );
  };
  process.on('SIGINT', end);
  process.on('SIGTERM', end);
}
