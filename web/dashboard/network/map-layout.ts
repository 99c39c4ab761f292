// Computes stable positions for the network map: this tab in the middle of its group, and the
// neighbouring groups around that.

export interface MapPoint {
  readonly x: number;
  readonly y: number;
}

export interface MapCircle extends MapPoint {
  readonly radius: number;
}

const innerMax = 12;
export const homeRadius = 190;
export const neighbourRadius = 82;

/**
 * One position per peer (self first) inside a circle of `radius` around (0, 0). `rotated` leaves
 * the left and right free for bridges.
 */
export function homePositionsOf(peers: number, radius: number, rotated = false): MapPoint[] {
  if (peers === 0) return [];
  const others = peers - 1;
  const inner = Math.min(others, innerMax);
  const outer = others - inner;
  const first =
    -Math.PI / 2 +
    (rotated ? (inner % 4 === 0 ? Math.PI / inner : 0) : inner === 1 ? Math.PI / 2 : 0);
  const distance = outer > 0 ? radius * 0.48 : radius * 0.7;
  return [
    { x: 0, y: 0 },
    ...Array.from({ length: inner }, (_, i) => pointOnRing(i, inner, distance, first)),
    ...Array.from({ length: outer }, (_, i) =>
      pointOnRing(i, outer, radius * 0.82, -Math.PI / 2 + Math.PI / Math.max(1, outer)),
    ),
  ];
}

/** Positions for the members of a neighbouring group, on one or two rings. */
export function neighbourPositionsOf(peers: number, radius: number): MapPoint[] {
  if (peers <= 1) return Array.from({ length: peers }, () => ({ x: 0, y: 0 }));
  const inner = peers > innerMax ? Math.floor(peers / 3) : 0;
  return [
    ...Array.from({ length: peers - inner }, (_, i) =>
      pointOnRing(i, peers - inner, radius * (inner > 0 ? 0.78 : 0.62), -Math.PI / 2),
    ),
    ...Array.from({ length: inner }, (_, i) =>
      pointOnRing(i, inner, radius * 0.38, -Math.PI / 2 + 0.3),
    ),
  ];
}

export interface MapLayout {
  readonly circles: readonly MapCircle[];
  /** The SVG viewBox. */
  readonly box: {
    readonly x: number;
    readonly y: number;
    readonly width: number;
    readonly height: number;
  };
}

/** One circle per neighbour: the first half to the right of the middle, the rest to the left. */
export function mapLayout(neighbours: number): MapLayout {
  const right = Math.ceil(neighbours / 2);
  const apart = 2 * neighbourRadius + 54;
  const column = (count: number, side: 1 | -1): MapCircle[] =>
    Array.from({ length: count }, (_, i) => ({
      x: side * (homeRadius + 190),
      y: (i - (count - 1) / 2) * apart,
      radius: neighbourRadius,
    }));
  const circles = [...column(right, 1), ...column(neighbours - right, -1)];
  // A side without neighbours still needs a margin for names.
  const edge = (has: boolean) => (has ? homeRadius + 190 + neighbourRadius + 16 : 330);
  const [left, height] = [edge(neighbours > 1), Math.max(464, right * apart + 24)];
  return { circles, box: { x: -left, y: -height / 2, width: left + edge(neighbours > 0), height } };
}

function pointOnRing(n: number, count: number, distance: number, startAngle: number): MapPoint {
  const angle = startAngle + (n / count) * 2 * Math.PI;
  return { x: Math.cos(angle) * distance, y: Math.sin(angle) * distance };
}
