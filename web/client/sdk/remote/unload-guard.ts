import { describeSoleCopies, type SoleCopies } from './sole-copies.ts';

/** An unload handler cannot wait for an answer, so files are checked ahead. */
const refreshEveryMs = 5_000;

/**
 * Has the browser ask before the user leaves a page that holds the only copy of a job or a file.
 * Returns the function to call when the connection ends.
 */
export function guardUnload(page: EventTarget, soleCopies: SoleCopies): () => void {
  const names = () => describeSoleCopies(soleCopies.ids);
  const confirm = (event: Event) => {
    if (names() !== '') event.preventDefault();
  };
  page.addEventListener('beforeunload', confirm);
  const timer = setInterval(() => void soleCopies.refresh(), refreshEveryMs);
  return () => {
    clearInterval(timer);
    page.removeEventListener('beforeunload', confirm);
    if (names() !== '')
      console.warn(
        `Lull: The connection ended while only this browser had ${names()}. Stay connected until a donor or a store is online.`,
      );
  };
}
