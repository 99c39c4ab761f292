// Chromium neither freezes a tab nor lets its machine sleep while the tab has an open data channel.
// A WebSocket does not count, so a tab whose links are all relayed connects to itself instead.
import type { Cancel } from '../../platform/ports.ts';

/** Without ICE servers, so that nothing leaves the machine. */
export function openLoopbackConnection(): Cancel {
  const ends: RTCPeerConnection[] = [];
  // Browsers that forbid WebRTC still work through the relay.
  connect(ends).catch(() => undefined);
  return () => {
    for (const end of ends) end.close();
  };
}

async function connect(ends: RTCPeerConnection[]): Promise<void> {
  const [caller, callee] = [new RTCPeerConnection(), new RTCPeerConnection()];
  ends.push(caller, callee);
  for (const end of ends) end.createDataChannel('awake', { negotiated: true, id: 0 });
  await callee.setRemoteDescription(await describe(caller));
  await caller.setRemoteDescription(await describe(callee));
}

/** The offer or answer, with all its candidates. */
async function describe(end: RTCPeerConnection): Promise<RTCSessionDescription> {
  const gathered = new Promise<void>((resolve) =>
    end.addEventListener('icecandidate', ({ candidate }) => candidate === null && resolve()),
  );
  await end.setLocalDescription();
  await gathered;
  return end.localDescription!;
}
