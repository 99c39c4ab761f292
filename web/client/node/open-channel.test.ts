import { expect, test, vi } from 'vitest';
import { protocolVersion } from '../../protocol/limits.ts';
import { openChannel } from './open-channel.ts';
import type { OpenedSite } from './open-site.ts';

const native = vi.hoisted(() => ({ nativeWebRtc: undefined as object | undefined }));
vi.mock('./shims/native-webrtc.ts', () => native);

const withoutRelay = {
  address: { origin: 'http://localhost:1' },
  site: {
    protocol: protocolVersion,
    relay: false,
    hasTurn: true,
    iceServers: [{ urls: 'turn:localhost:1?transport=tcp' }],
  },
} as unknown as OpenedSite;

test.each([
  ['node-datachannel does not load', undefined],
  ['responds over UDP', {}],
])('a site without a relay is refused, and the message says "%s"', async (cause, module) => {
  native.nativeWebRtc = module;
  await expect(openChannel(withoutRelay, '')).rejects.toMatchObject({
    code: 'unreachable',
    message: expect.stringMatching(`${cause}, .* RELAY_GIB_PER_DAY`),
  });
});
