import { describe, expect, test } from 'vitest';
import { obstacleOf, routeBetween, routeOf } from './ice-route.ts';

const of = (candidateType: string, address?: string) => ({
  candidateType,
  ...(address !== undefined && { address }),
});

describe('the route of a link', () => {
  test.each([
    ['the remote address is an mDNS name', of('host'), of('host', '4e6c1c2e-0001.local'), 'local'],
    ['the remote side dialled, and there is no local NAT', of('host'), of('prflx', ''), 'local'],
    [
      'a STUN server on the local network reported the addresses',
      of('srflx', '192.168.1.7'),
      of('srflx', '192.168.1.8'),
      'local',
    ],
    ['the local network is IPv6-only', of('host'), of('srflx', 'fd12:3456::8'), 'local'],
    [
      'both have the address of one router',
      of('srflx', '192.0.2.1'),
      of('srflx', '192.0.2.1'),
      'local',
    ],
    [
      'each is behind a router of its own',
      of('srflx', '192.0.2.1'),
      of('srflx', '198.51.100.1'),
      'internet',
    ],
    [
      'the remote side dialled through its router',
      of('prflx', '192.0.2.1'),
      of('prflx', ''),
      'internet',
    ],
    ['the remote address is public', of('host'), of('host', '172.32.0.1'), 'internet'],
    ['the local side uses a relay', of('relay', '192.0.2.9'), of('prflx', ''), 'relay'],
    ['the remote side uses a relay', of('srflx', '192.0.2.1'), of('relay', '192.0.2.9'), 'relay'],
  ] as const)('classifies the route when %s', (_, near, far, route) => {
    expect(routeBetween(near, far)).toBe(route);
  });

  const connection = (...stats: Record<string, unknown>[]) => ({
    getStats: () =>
      Promise.resolve(new Map(stats.map((one) => [one['id'], one])) as unknown as RTCStatsReport),
  });
  const pair = {
    id: 'pair',
    type: 'candidate-pair',
    localCandidateId: 'near',
    remoteCandidateId: 'far',
  };
  const ends = [
    { id: 'near', type: 'local-candidate', ...of('relay', '192.0.2.9') },
    { id: 'far', type: 'remote-candidate', ...of('srflx', '192.0.2.1') },
  ];

  test('comes from the selected candidate pair, in the stats of Chromium and of Firefox', async () => {
    const other = { ...pair, id: 'other', localCandidateId: 'far' };
    expect(
      await routeOf(
        connection(
          { id: 'T', type: 'transport', selectedCandidatePairId: 'pair' },
          other,
          pair,
          ...ends,
        ),
      ),
    ).toBe('relay');
    expect(await routeOf(connection(other, { ...pair, selected: true }, ...ends))).toBe('relay');
    expect(await routeOf(connection({ id: 'T', type: 'transport' }, pair, ...ends))).toBeNull();
  });
});

describe('the obstacle of a failed link', () => {
  const described = (...kinds: string[]) => ({
    localDescription: {
      sdp: kinds.map((kind) => `a=candidate:1 1 udp 1 192.0.2.1 1 typ ${kind}\r\n`).join(''),
    },
    remoteDescription: { sdp: 'v=0' },
  });
  const [stun, turn] = [
    { urls: ['stun:s.example'] },
    { urls: ['turn:t.example'], username: 'u', credential: 'c' },
  ];
  test.each([
    [[], ['host'], 'no-stun'],
    [[stun], ['host'], 'no-udp'],
    [[stun, turn], ['host'], 'turn-silent'],
    [[stun], ['host', 'srflx'], 'no-turn'],
    [[stun, turn], ['host', 'srflx'], 'turn-silent'],
    [[stun, turn], ['host', 'srflx', 'relay'], 'far-side'],
  ] as const)('with servers %j and candidates %j is %s', (servers, kinds, obstacle) => {
    expect(obstacleOf(described(...kinds), servers as unknown as RTCIceServer[])).toBe(obstacle);
  });

  test('is null if the other tab never answered', () => {
    expect(obstacleOf({ ...described('host'), remoteDescription: null }, [stun])).toBeNull();
  });
});
