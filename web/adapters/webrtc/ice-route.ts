// Classifies a connection's route from its selected ICE candidate pair, and diagnoses why no pair
// worked.
import type { LinkRoute, Obstacle } from '../../protocol/contracts/network.ts';

interface Candidate {
  readonly candidateType?: string;
  /** Missing, or a name that ends in '.local', if the browser hides it. */
  readonly address?: string | null;
}

/** Null while no pair is selected. */
export async function routeOf(
  connection: Pick<RTCPeerConnection, 'getStats'>,
): Promise<LinkRoute | null> {
  const stats = new Map<string, Record<string, unknown>>();
  (await connection.getStats()).forEach((one: Record<string, unknown>, id) => stats.set(id, one));
  const all = [...stats.values()];
  const inUse = all.find(
    ({ selectedCandidatePairId }) => typeof selectedCandidatePairId === 'string',
  )?.['selectedCandidatePairId'];
  // Firefox marks the pair itself.
  const pair =
    typeof inUse === 'string'
      ? stats.get(inUse)
      : all.find(({ type, selected }) => type === 'candidate-pair' && selected === true);
  const [local, remote] = [pair?.['localCandidateId'], pair?.['remoteCandidateId']].map(
    (id) => stats.get(String(id)) as Candidate | undefined,
  );
  return local === undefined || remote === undefined ? null : routeBetween(local, remote);
}

export function routeBetween(local: Candidate, remote: Candidate): LinkRoute {
  if (local.candidateType === 'relay' || remote.candidateType === 'relay') return 'relay';
  // Both are behind the same NAT, and have its address.
  if (hasAddress(remote) && remote.address === local.address) return 'local';
  if (hasAddress(remote)) return isPrivate(remote.address) ? 'local' : 'internet';
  // Both addresses are hidden. A host candidate means that no NAT is in between, so both are in the
  // same network.
  return remote.candidateType === 'host' || local.candidateType === 'host' ? 'local' : 'internet';
}

const hasAddress = (candidate: Candidate): candidate is Candidate & { readonly address: string } =>
  typeof candidate.address === 'string' &&
  candidate.address !== '' &&
  !candidate.address.endsWith('.local');

/** Private addresses by RFC 1918, 3927, 4193 and 4291, and this machine itself. */
const isPrivate = (address: string): boolean =>
  /^(?:10|127|192\.168|169\.254|172\.(?:1[6-9]|2\d|3[01]))\.|^(?:f[cd]..|fe[89ab].):|^::1$/i.test(
    address,
  );

interface SessionDescriptions {
  readonly localDescription: { readonly sdp: string } | null;
  readonly remoteDescription: { readonly sdp: string } | null;
}

/**
 * Why a connection failed. Null if the remote side never answered, because then no candidate was
 * tried.
 */
export function obstacleOf(
  { localDescription, remoteDescription }: SessionDescriptions,
  servers: readonly RTCIceServer[],
): Obstacle | null {
  if (localDescription === null || remoteDescription === null) return null;
  const has = (kind: string) => localDescription.sdp.includes(` typ ${kind}`);
  const urls = servers.flatMap((server) => server.urls);
  if (has('relay')) return 'far-side';
  if (urls.length === 0) return 'no-stun';
  if (urls.some((url) => url.startsWith('turn'))) return 'turn-silent';
  return has('srflx') ? 'no-turn' : 'no-udp';
}
