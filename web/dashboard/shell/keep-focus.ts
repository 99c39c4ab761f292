// A browser drops the focus when its element is removed or disabled, and a keyboard or screen reader
// then loses its place. This module moves the focus to a stand-in nearby, on every page.

/** Where an element was among its siblings. */
interface Place {
  readonly parent: HTMLElement;
  readonly previous: Element | null;
}

/** The element that the user has focused, and its place at each level of the page, inmost first. */
let chosen: { readonly element: HTMLElement; readonly places: readonly Place[] } | undefined;
let standIn: HTMLElement | undefined;

/** Whether the focus is on nothing that the user or a page has chosen. */
export const isFocusAdrift = (): boolean =>
  document.activeElement === document.body || document.activeElement === standIn;

/** Watches `root` for as long as it exists. */
export function keepFocus(root: HTMLElement): void {
  root.addEventListener('focusin', ({ target }) => {
    if (target === standIn || !(target instanceof HTMLElement)) return;
    releaseStandIn();
    chosen = { element: target, places: placesOf(target) };
  });
  // A click on the background gives up the focus on purpose.
  root.addEventListener('pointerdown', ({ target }) => {
    if (chosen?.element.contains(target as Node) === false) chosen = undefined;
  });
  new MutationObserver(restoreFocus).observe(root, {
    subtree: true,
    childList: true,
    attributes: true,
    attributeFilter: ['disabled'],
  });
}

function placesOf(element: HTMLElement): Place[] {
  const parent = element.parentElement;
  if (parent === null || parent === document.body) return [];
  return [{ parent, previous: element.previousElementSibling }, ...placesOf(parent)];
}

function restoreFocus(): void {
  if (chosen === undefined) return;
  const { element, places } = chosen;
  const active = document.activeElement;
  if (element.isConnected && !element.matches(':disabled')) {
    // A button that was disabled while it worked gets the focus back.
    if (active === standIn) element.focus({ preventScroll: true });
    return;
  }
  if (active !== document.body && active !== element) return;
  for (const { parent, previous } of places) {
    if (!parent.isConnected) continue;
    const successor =
      previous?.parentElement === parent ? previous.nextElementSibling : parent.firstElementChild;
    if ([successor, parent].some(focusStandIn)) return;
  }
}

function focusStandIn(element: Element | null): boolean {
  // A field would open a phone's keyboard, and take keys that were not meant for it.
  if (!(element instanceof HTMLElement) || element.matches('input, textarea, select, :disabled'))
    return false;
  releaseStandIn();
  standIn = element;
  if (!element.matches('a, button, summary, [tabindex]')) {
    element.tabIndex = -1;
    element.dataset['standIn'] = '';
  }
  element.focus({ preventScroll: true });
  return document.activeElement === element;
}

function releaseStandIn(): void {
  if (standIn?.dataset['standIn'] !== undefined) {
    standIn.removeAttribute('tabindex');
    delete standIn.dataset['standIn'];
  }
  standIn = undefined;
}
