// A store on its site's machine connects over loopback. Asked there, the site's STUN server cannot
// tell the store its public address, to which a cloud maps the machine's private one.
import type { Site } from '../../../adapters/server/site-config.ts';

type IceSite = Pick<Site, 'iceServers'>;

const prefixOf = (url: string) => `stun:${new URL(url).hostname}:`;

/** `site`, which was loaded from `url`, with its own STUN server under the name in `publicUrl`. */
export function withPublicStun<S extends IceSite>(site: S, url: string, publicUrl: string): S {
  const rename = (stun: string) => stun.replace(prefixOf(url), prefixOf(publicUrl));
  const iceServers = site.iceServers.map((server) => ({
    ...server,
    urls: [server.urls].flat().map(rename),
  }));
  return { ...site, iceServers };
}

/** A site has a STUN server only if other machines can reach it. */
export const hasLoopbackStun = ({ iceServers }: IceSite): boolean =>
  iceServers
    .flatMap(({ urls }) => urls)
    .some((url) => /^stun:(?:localhost|127\.[\d.]+|\[::1\]):/.test(url));
