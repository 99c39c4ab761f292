// Implements `lull doctor`: runs the checks of web/client/node/doctor, and prints each finding when it is known.
import { openSite, type OpenedSite } from '../../client/node/open-site.ts';
import { parseSiteUrl } from '../../client/node/site.ts';
import { nativeWebRtc } from '../../client/node/shims/native-webrtc.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { protocolVersion } from '../../protocol/limits.ts';
import { exitCodes, untilInterrupted, type CommandContext } from '../command-context.ts';
import type { DoctorCommand } from '../commands/doctor.ts';
import { checkAddress } from '../../client/node/doctor/check-address.ts';
import { checkHeaders } from '../../client/node/doctor/check-headers.ts';
import { checkHttps, explainUnreachable } from '../../client/node/doctor/check-https.ts';
import { checkStun, checkTurn } from '../../client/node/doctor/check-ice.ts';
import { checkRuntime, checkWebRtc } from '../../client/node/doctor/check-machine.ts';
import { checkPeers } from '../../client/node/doctor/check-peers.ts';
import { checkRelay, checkWithoutRelay } from '../../client/node/doctor/check-relay.ts';
import { checkSiteStores } from '../../client/node/doctor/check-store-health.ts';
import { checkVersion } from '../../client/node/doctor/check-version.ts';
import { checkWebSockets } from '../../client/node/doctor/check-websockets.ts';
import { failed, skipped, type Finding } from '../../client/node/doctor/finding.ts';
import { inspectSite } from '../../client/node/doctor/inspect-site.ts';

const textCharsMax = 500;
const columnChars = 11;

export function runDoctor(
  command: DoctorCommand,
  context: CommandContext,
  checkNetwork = checkPeers,
): Promise<number> {
  return Promise.race([untilInterrupted(context.signal), diagnose(command, context, checkNetwork)]);
}

async function diagnose(
  { url, json }: DoctorCommand,
  context: CommandContext,
  checkNetwork: typeof checkPeers,
): Promise<number> {
  let exitCode: number = exitCodes.success;
  const report = async (check: string, finding: Finding) => {
    if (finding.status === 'failed') exitCode = exitCodes.failed;
    if (!context.signal.aborted) await context.stdout.write(format(check, finding, json));
  };
  const address = parseSiteUrl(url);
  let opened: OpenedSite;
  try {
    opened = await openSite(address, context.env, context.signal);
  } catch (error) {
    if (!(error instanceof LullError)) throw error;
    if (error.code === 'refused') {
      await report('link', failed(error.message, 'The site prints its link when it starts.'));
      return exitCode;
    }
    await report('https', explainUnreachable(error));
    return exitCodes.unreachable;
  }
  const [facts, sockets, headers] = await Promise.all([
    inspectSite(opened),
    checkWebSockets(opened.address),
    checkHeaders(opened.address),
  ]);
  await report('https', await checkHttps(facts));
  await report('version', checkVersion(facts));
  await report('websockets', sockets);
  await report('headers', headers);
  const { tunnelOrigin } = facts.site;
  const bypassesTunnel = tunnelOrigin !== null && tunnelOrigin !== address.origin;
  await report(
    'address',
    bypassesTunnel
      ? skipped(
          'This request does not take the tunnel. To check that, pass the link to lull doctor.',
        )
      : checkAddress(facts),
  );
  await report('stun', checkStun(facts));
  if (facts.site.hasTurn) await report('turn', checkTurn(facts));
  let cannotJoin =
    facts.site.protocol !== protocolVersion
      ? skipped('This check needs the same protocol on both sides.')
      : sockets.status === 'failed'
        ? skipped('This check needs WebSockets.')
        : undefined;
  await report(
    'relay',
    facts.site.relay ? (cannotJoin ?? (await checkRelay(facts))) : checkWithoutRelay(facts),
  );
  await report('runtime', checkRuntime(process));
  const webRtc = checkWebRtc(facts, nativeWebRtc !== undefined);
  await report('webrtc', webRtc);
  if (webRtc.status === 'failed') cannotJoin ??= skipped('This check needs WebRTC or a relay.');
  const [store, donors] = cannotJoin ? [cannotJoin, cannotJoin] : await checkNetwork(opened);
  await report('store', checkSiteStores(facts) ?? store);
  await report('donors', donors);
  return exitCode;
}

/** Findings quote the server, which must neither control the terminal nor forge a line. */
const asOneLine = (text: string) =>
  text
    .trim()
    .replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\uFFFD')
    .slice(0, textCharsMax);

function format(check: string, finding: Finding, json: boolean): string {
  const { status } = finding;
  const detail = asOneLine(finding.detail);
  const remedy = finding.remedy === undefined ? null : asOneLine(finding.remedy);
  if (json) return `${JSON.stringify({ check, status, detail, remedy })}\n`;
  const line = (...cells: string[]) =>
    `${cells
      .map((cell) => cell.padEnd(columnChars))
      .join(' ')
      .trimEnd()}\n`;
  const heading = line(check, status === 'failed' ? 'FAILED' : status, detail);
  return remedy === null ? heading : heading + line('', 'remedy', remedy);
}
