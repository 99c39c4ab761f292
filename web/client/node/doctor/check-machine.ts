// Checks the runtime and the WebRTC module with which this machine runs the command line.
import { failed, passed, warning, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

export function checkRuntime({ versions, execPath }: NodeJS.Process): Finding {
  // Deno also reports the version of Node that it imitates.
  const runtime = versions['deno'] ? `Deno ${versions['deno']}` : `Node ${versions.node}`;
  return passed(`${runtime}, at ${execPath}.`);
}

export function checkWebRtc({ address, site }: SiteFacts, isLoaded: boolean): Finding {
  if (isLoaded) return passed('This machine can connect to peers directly.');
  const problem = `The native module for ${process.platform} ${process.arch} is missing or does not load`;
  const remedy = `Lull's npm package has it for most machines: ${address.origin}/examples shows how to install that.`;
  return site.relay
    ? warning(`${problem}, so the site's relay carries all of this machine's traffic.`, remedy)
    : failed(`${problem}, and the site has no relay.`, remedy);
}
