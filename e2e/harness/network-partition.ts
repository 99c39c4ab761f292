// Partitions tabs from each other in WebRTC and on the relay, without the site's knowledge. A
// direct link is identified by the address in the remote handshake.
import type { Page } from 'playwright';
import type { Profile } from './profile.ts';

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var cutFrom: (peers: readonly string[]) => void;
}

/** Call before opening the profile's first tab. */
export const enablePartitioning = (profile: Profile): Promise<unknown> =>
  profile.context.addInitScript(() => {
    const Native = globalThis.RTCPeerConnection;
    const address = /[0-9a-f]{32}-[0-9a-f]{16}/;
    const links = new Map<
      RTCPeerConnection,
      { readonly channels: RTCDataChannel[]; remote?: string }
    >();
    let blocked: ReadonlySet<string> = new Set();
    const end = (connection: RTCPeerConnection) => {
      for (const channel of links.get(connection)?.channels ?? []) channel.close();
      links.delete(connection);
      setTimeout(() => connection.close(), 200);
    };
    const watch = (connection: RTCPeerConnection, channel: RTCDataChannel) => {
      const link = links.get(connection) ?? { channels: [] };
      links.set(connection, link);
      link.channels.push(channel);
      const read = ({ data }: MessageEvent<unknown>) => {
        if (link.remote !== undefined || !(data instanceof ArrayBuffer)) return;
        const found = address.exec(new TextDecoder('latin1').decode(data))?.[0];
        if (found === undefined) return;
        link.remote = found;
        if (blocked.has(found)) end(connection);
      };
      channel.addEventListener('message', read);
    };
    globalThis.RTCPeerConnection = class extends Native {
      constructor(configuration?: RTCConfiguration) {
        super(configuration);
        this.addEventListener('datachannel', ({ channel }) => watch(this, channel));
      }
      override createDataChannel(label: string, init?: RTCDataChannelInit): RTCDataChannel {
        const channel = super.createDataChannel(label, init);
        watch(this, channel);
        return channel;
      }
    };
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (data) {
      // A relay frame names its recipient after the first byte.
      const recipient = data instanceof Uint8Array ? [...data.subarray(1, 25)] : [];
      const hex = recipient.map((byte) => byte.toString(16).padStart(2, '0')).join('');
      if (!blocked.has(`${hex.slice(0, 32)}-${hex.slice(32)}`)) send.call(this, data);
    };
    globalThis.cutFrom = (peers) => {
      blocked = new Set(peers);
      for (const [connection, { remote }] of links)
        if (remote !== undefined && blocked.has(remote)) end(connection);
    };
  });

/** Blocks all traffic between the two sides. */
export async function partitionTabs(one: readonly Page[], other: readonly Page[]): Promise<void> {
  const addresses = (pages: readonly Page[]) =>
    Promise.all(pages.map((page) => page.evaluate(() => globalThis.lull.self.peer)));
  const [here, there] = await Promise.all([addresses(one), addresses(other)]);
  const block = (pages: readonly Page[], peers: readonly string[]) =>
    pages.map((page) => page.evaluate((list) => globalThis.cutFrom(list), peers));
  await Promise.all([...block(one, there), ...block(other, here)]);
}

/**
 * Blocks all traffic between the groups of these tabs, including their members in other browsers.
 * Repeat it to cover tabs that join later.
 */
export async function partitionGroups(pages: readonly Page[]): Promise<void> {
  const views = await Promise.all(
    pages.map((page) =>
      page.evaluate(() => ({
        group: globalThis.lull.self.group,
        peers: globalThis.lull.peers().map(({ peer }) => peer),
      })),
    ),
  );
  await Promise.all(
    pages.map((page, i) => {
      const outsiders = views.flatMap(({ group, peers }) =>
        group === views[i]!.group ? [] : peers,
      );
      return page.evaluate((list) => globalThis.cutFrom(list), outsiders);
    }),
  );
}

export async function healPartition(pages: readonly Page[]): Promise<void> {
  await Promise.all(pages.map((page) => page.evaluate(() => globalThis.cutFrom([]))));
}
