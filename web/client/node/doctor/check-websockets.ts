// Opens both of a tab's WebSockets as a browser does: with the page's origin, which programs omit.
import { WebSocket } from 'ws';
import { socketOptionsOf } from '../shims/web-socket.ts';
import type { SiteAddress } from '../site.ts';
import { failed, passed, type Finding } from './finding.ts';
import { responseMsMax } from './inspect-site.ts';

const paths = ['/directory', '/peerjs/peerjs'];

const forwardThem =
  'Make the proxy forward WebSockets on every path: HTTP/1.1, with the Upgrade and Connection headers. If it does, try from another network.';
const remedies: Readonly<Record<number, string>> = {
  403: 'Make the proxy preserve the Host header, or pass this address to --public or ORIGINS.',
  429: 'One address has too many tabs. Check TRUST_PROXY, or raise SOCKETS_PER_ADDRESS_MAX.',
  503: 'The server is full or stopping. Raise SOCKETS_MAX.',
};

export async function checkWebSockets(address: SiteAddress): Promise<Finding> {
  const problems = await Promise.all(paths.map((path) => problemWith(address, path)));
  return problems.find((problem) => problem !== undefined) ?? passed('Tabs can join.');
}

/** The server speaks first on both, if only to refuse a socket that has no id. */
async function problemWith(address: SiteAddress, path: string): Promise<Finding | undefined> {
  const { origin } = address;
  const options = { ...(await socketOptionsOf(address)), origin };
  const socket = new WebSocket(origin.replace('http', 'ws') + path, options);
  let deadline: NodeJS.Timeout | undefined;
  const problem = await new Promise<Finding | undefined>((resolve) => {
    const fail = (cause: string, remedy = forwardThem) =>
      resolve(failed(`Tabs cannot join: ${path} ${cause}.`, remedy));
    deadline = setTimeout(() => fail('is silent'), responseMsMax);
    socket.on('message', () => resolve(undefined));
    socket.on('unexpected-response', (_, { statusCode }) =>
      fail(`responds with status ${statusCode}`, remedies[statusCode!]),
    );
    socket.on('error', ({ message }) => fail(`fails with "${message}"`));
    socket.on('close', () => fail('closes at once'));
  });
  clearTimeout(deadline);
  socket.terminate();
  return problem;
}
