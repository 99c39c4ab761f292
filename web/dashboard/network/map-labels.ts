// Places the names on the map: each beside its dot, shortened or left out where it has no room.
import type { MapCircle, MapLayout, MapPoint } from './map-layout.ts';

type Box = MapLayout['box'];
export type LabelSide = 'above' | 'below' | 'left' | 'right';

export interface NamedDot extends MapCircle {
  readonly name: string;
  /** The side to try first. */
  readonly side: LabelSide;
}

/** The point is the label's middle on the edge that `anchor` names. */
export interface MapLabel extends MapPoint {
  readonly text: string;
  readonly anchor: 'start' | 'middle' | 'end';
}

const sides: readonly LabelSide[] = ['below', 'above', 'right', 'left'];
/** A name is cut to each of these widths in turn, until it fits. */
const widthsEm = [12, 9, 6.5, 4.5];
const gap = 3;
const lineStep = 12;
const graphemes = new Intl.Segmenter();

/** Estimated generously, because the font is the system's. */
function charEm(grapheme: string): number {
  if (/[^\0-\u06FF“”…]/u.test(grapheme)) return 1.3;
  if (/[MWmw@%ЖШЩЮжшщю…]/u.test(grapheme)) return 1.05;
  if (/[fijlrt .,'-]/u.test(grapheme)) return 0.42;
  return /[\p{Lu}<=>+#&]/u.test(grapheme) ? 0.8 : 0.65;
}

const charsOf = (text: string) => Array.from(graphemes.segment(text), ({ segment }) => segment);
const widthEm = (chars: readonly string[]) => chars.reduce((sum, char) => sum + charEm(char), 0);

function shortened(chars: readonly string[], emMax: number): readonly string[] {
  let kept = chars;
  // The closing quotation mark stays, since the marks tell a chosen name from a generated one.
  for (let end = chars.length - 1; widthEm(kept) > emMax; end--) {
    kept = [...chars.slice(0, end), '…'];
    if (kept[0] === '“' && !kept.includes('”')) kept = [...kept, '”'];
  }
  return kept;
}

const boxAround = ({ x, y }: MapPoint, width: number, height: number): Box => ({
  x: x - width / 2,
  y: y - height / 2,
  width,
  height,
});

/** The space of a centred line of text, whose baseline is at `y`. */
export const headingBox = (text: string, { x, y }: MapPoint, fontSize: number): Box =>
  boxAround({ x, y: y - fontSize / 3 }, widthEm(charsOf(text)) * fontSize * 1.1, fontSize);

/** Covers a line with boxes that are close enough for no label to fit between them. */
export function lineBoxes(from: MapPoint, to: MapPoint): Box[] {
  const steps = Math.ceil(Math.hypot(to.x - from.x, to.y - from.y) / lineStep);
  return Array.from({ length: steps }, (_, step) => {
    const along = (start: number, end: number) => start + ((end - start) * step) / steps;
    return boxAround({ x: along(from.x, to.x), y: along(from.y, to.y) }, gap, gap);
  });
}

function boxBeside({ x, y, radius }: MapCircle, side: LabelSide, width: number, height: number) {
  const [dx, dy] = [radius + gap + width / 2, radius + gap + height / 2];
  const middles = {
    above: { x, y: y - dy },
    below: { x, y: y + dy },
    left: { x: x - dx, y },
    right: { x: x + dx, y },
  };
  return boxAround(middles[side], width, height);
}

const overlap = (a: Box, b: Box) =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

const contains = (a: Box, b: Box) =>
  a.x <= b.x && a.y <= b.y && b.x + b.width <= a.x + a.width && b.y + b.height <= a.y + a.height;

function labelIn({ x, y, width, height }: Box, side: LabelSide, text: string): MapLabel {
  const anchor = side === 'right' ? 'start' : side === 'left' ? 'end' : 'middle';
  return {
    text,
    anchor,
    x: x + { start: 0, middle: width / 2, end: width }[anchor],
    y: y + height / 2,
  };
}

/**
 * Returns each dot's label, or null if it has no room. Earlier dots choose first. No label leaves
 * `bounds`, or covers a dot, another label or anything `reserved`.
 */
export function placeLabels(
  dots: readonly NamedDot[],
  bounds: Box,
  reserved: readonly Box[],
  fontSize: number,
): (MapLabel | null)[] {
  const taken = [...reserved, ...dots.map((dot) => boxAround(dot, 2 * dot.radius, 2 * dot.radius))];
  return dots.map((dot) => {
    const name = charsOf(dot.name);
    for (const emMax of widthsEm) {
      const chars = shortened(name, emMax);
      for (const side of new Set([dot.side, ...sides])) {
        const box = boxBeside(dot, side, widthEm(chars) * fontSize, 1.1 * fontSize);
        if (!contains(bounds, box) || taken.some((other) => overlap(other, box))) continue;
        taken.push(box);
        return labelIn(box, side, chars.join(''));
      }
    }
    return null;
  });
}
