// Finds the controls that a person cannot see whole or click, wherever they scroll to.
import type { Page } from 'playwright';

/** One line for each control that is covered or cut off at the page's current size. */
export const obscuredControls = (page: Page): Promise<string[]> => page.evaluate(findObscured);

/** Runs in the page, so it can use nothing outside itself. */
async function findObscured(): Promise<string[]> {
  const controls = 'a[href], button, input, select, textarea, summary, [contenteditable=true]';
  // A person opens these over the page, and closes them again.
  const popups = 'details.menu[open] > :not(summary), .row-detail';
  const slackPx = 2;

  const within = (root: ParentNode): Element[] =>
    [...root.querySelectorAll('*')].flatMap((each) =>
      each.shadowRoot ? [each, ...within(each.shadowRoot)] : [each],
    );
  /** The element and its ancestors, across shadow roots. */
  const pathOf = (element: Element | null): Element[] => {
    if (element === null) return [];
    const { parentNode: parent, parentElement } = element;
    return [element, ...pathOf(parent instanceof ShadowRoot ? parent.host : parentElement)];
  };
  const elementAt = (x: number, y: number) => {
    const top = document.elementFromPoint(x, y);
    return top?.shadowRoot?.elementFromPoint(x, y) ?? top;
  };
  const nameOf = (element: Element) =>
    `<${[element.localName, ...element.classList].join('.')}> “${(element.ariaLabel ?? element.textContent).trim().slice(0, 40)}”`;
  const hasPosition = (positions: RegExp) => (element: Element) =>
    positions.test(getComputedStyle(element).position);
  /** The ancestors that may clip the control. None of them clips a fixed box inside it. */
  const framesOf = (control: Element) => {
    const path = pathOf(control);
    const fixed = path.findIndex(hasPosition(/fixed/));
    return path.slice(1, fixed < 0 ? path.indexOf(document.body) : fixed + 1);
  };

  /** A box that scrolls may hide part of a control, and so may one that ends text with "…". */
  const isCutOff = (control: Element, axis: 'overflowX' | 'overflowY') => {
    const [start, end] =
      axis === 'overflowX' ? (['left', 'right'] as const) : (['top', 'bottom'] as const);
    let box = control.getBoundingClientRect();
    for (const frame of framesOf(control)) {
      const style = getComputedStyle(frame);
      if (style[axis] === 'visible') continue;
      const edges = frame.getBoundingClientRect();
      const mayHide = /auto|scroll/.test(style[axis]) || style.textOverflow === 'ellipsis';
      if (mayHide) box = edges;
      else if (box[start] < edges[start] - slackPx || box[end] > edges[end] + slackPx) return true;
    }
    return axis === 'overflowX' && (box.left < -slackPx || box.right > innerWidth + slackPx);
  };

  /** What lies over the middle of the control, or over the middle of one of its edges. */
  const coverOf = (control: Element): Element | undefined => {
    // A link that wraps has one box for each line.
    let { left, right, top, bottom } = control.getClientRects()[0]!;
    const clips = framesOf(control)
      .filter((frame) => getComputedStyle(frame).overflow !== 'visible')
      .map((frame) => frame.getBoundingClientRect());
    for (const clip of [...clips, new DOMRect(0, 0, innerWidth, innerHeight)]) {
      [left, right] = [Math.max(left, clip.left), Math.min(right, clip.right)];
      [top, bottom] = [Math.max(top, clip.top), Math.min(bottom, clip.bottom)];
    }
    const [x, y] = [(left + right) / 2, (top + bottom) / 2];
    const [dx, dy] = [(right - left) * 0.4, (bottom - top) * 0.3];
    const points = [
      [x, y],
      [x - dx, y],
      [x + dx, y],
      [x, y - dy],
      [x, y + dy],
    ] as const;
    const own = pathOf(control);
    return points
      .map((point) => elementAt(...point))
      .filter((hit) => hit !== null)
      .find((hit, at) => {
        const path = pathOf(hit);
        if (own.includes(hit) || path.includes(control) || hit.closest(popups)) return false;
        // The edge of a large control can be scrolled out from under a bar.
        const bar = path.find(hasPosition(/fixed|sticky/));
        return at === 0 || bar === undefined || own.includes(bar);
      });
  };
  const lastingCoverOf = (control: Element) => {
    const coverAt = (block: ScrollLogicalPosition) => {
      control.scrollIntoView({ block, inline: block, behavior: 'instant' });
      return coverOf(control);
    };
    return coverAt('start') && coverAt('end') && coverAt('center');
  };

  // Charts and editors adapt to a new width in the next frame.
  for (const _ of [1, 2]) await new Promise(requestAnimationFrame);
  const all = within(document.querySelector('dialog:modal') ?? document.body);
  const shown = all.filter(
    (each) =>
      each.matches(controls) &&
      // The skip link appears only while it has the focus.
      !each.matches('.skip') &&
      each.checkVisibility({ opacityProperty: true, visibilityProperty: true }) &&
      each.getBoundingClientRect().width > slackPx,
  );
  const scrolled = [document.documentElement, ...all].map(
    (each) => [each, each.scrollLeft, each.scrollTop] as const,
  );
  // These come first, because a script can scroll a box that a person cannot.
  const cutOff = shown.filter((each) => isCutOff(each, 'overflowX') || isCutOff(each, 'overflowY'));
  const covered = shown.flatMap((control) => {
    const cover = lastingCoverOf(control);
    return cover ? [`${nameOf(control)} is covered by ${nameOf(cover)}`] : [];
  });
  for (const [each, left, top] of scrolled) each.scrollTo({ left, top, behavior: 'instant' });
  return [...cutOff.map((control) => `${nameOf(control)} is cut off`), ...covered];
}
