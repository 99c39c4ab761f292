// Estimates which peers are near each other without geolocation, from the region of their server
// and their round-trip time to it. Peers near the same server are near each other, and the distance
// between members bounds how fast a group reaches a quorum.

export interface NetworkLocation {
  /** The server's region. */
  readonly region: string;
  /** The lowest round-trip time to the server. */
  readonly ms: number;
}

export const unknownLocation: NetworkLocation = { region: '', ms: 0 };

/** @param farMs the difference in round-trip time at which two peers count as far apart */
export const isNear = (one: NetworkLocation, other: NetworkLocation, farMs: number): boolean =>
  one.region === other.region && Math.abs(one.ms - other.ms) < farMs;

/** The members that are far from the most central member. */
export function distantMembers<T extends { readonly place: NetworkLocation }>(
  members: readonly T[],
  farMs: number,
): T[] {
  const farFrom = (centre: T) => members.filter(({ place }) => !isNear(place, centre.place, farMs));
  let fewest = [...members];
  for (const centre of members) {
    const far = farFrom(centre);
    if (far.length < fewest.length) fewest = far;
  }
  return fewest;
}
