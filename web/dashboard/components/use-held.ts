// Holds live content still while the user reaches for it. Each hook returns a `ref`, which belongs on
// the element that contains that content.
import { useCallback, useState, type RefCallback } from 'react';

/** Whether the pointer or the keyboard's focus is in the element. */
export function useInUse() {
  const [hasPointer, setPointer] = useState(false);
  const [hasFocus, setFocus] = useState(false);
  const ref = useCallback<RefCallback<HTMLElement>>((element) => {
    if (element === null) return undefined;
    const listening = new AbortController();
    const options = { signal: listening.signal };
    const has = (target: EventTarget | null): target is Element =>
      target instanceof Element && element.contains(target);
    // The document is watched because a removed child does not report that it has been left.
    document.addEventListener('pointermove', ({ target }) => setPointer(has(target)), options);
    document.addEventListener(
      'focusin',
      // The focus that a click leaves behind would hold the content long after the user has gone.
      ({ target }) => setFocus(has(target) && target.matches(':focus-visible')),
      options,
    );
    element.addEventListener('pointerleave', () => setPointer(false), options);
    element.addEventListener(
      'focusout',
      ({ relatedTarget }) => has(relatedTarget) || setFocus(false),
      options,
    );
    return () => {
      listening.abort();
      setPointer(false);
      setFocus(false);
    };
  }, []);
  return [hasPointer || hasFocus, ref] as const;
}

/**
 * `live`, or while the element is in use, what it was when that began.
 *
 * @param view the user's own choices, whose change takes effect at once
 * @param extend adds what moves nothing, and returns its argument if there is nothing to add
 */
export function useHeld<T>(live: T, view = '', extend = (held: T) => held) {
  const [isInUse, ref] = useInUse();
  const [held, setHeld] = useState<{ value: T; view: string }>();
  const value = isInUse && held?.view === view ? extend(held.value) : live;
  if (!isInUse && held !== undefined) setHeld(undefined);
  if (isInUse && (held?.view !== view || held.value !== value)) setHeld({ value, view });
  return [value, ref] as const;
}

/**
 * While the list is in use its rows keep their places, and new ones come last. Their content stays
 * live, except in a row that no longer exists, for which `classOf` gives the class that strikes it out.
 *
 * @param view the user's sorting and filter
 * @param all the rows before that filter
 */
export function useHeldRows<Row>(
  listed: readonly Row[],
  keyOf: (row: Row) => string,
  { view = '', all = listed } = {},
) {
  const [placed, ref] = useHeld(listed, view, (held) => {
    const keys = new Set(held.map(keyOf));
    const added = listed.filter((row) => !keys.has(keyOf(row)));
    return added.length === 0 ? held : [...held, ...added];
  });
  const latest = new Map(all.map((row) => [keyOf(row), row]));
  const rows = placed.map((row) => latest.get(keyOf(row)) ?? row);
  const classOf = (row: Row) => (latest.has(keyOf(row)) ? undefined : 'gone');
  return [rows, ref, classOf] as const;
}
