import { createRoot } from 'react-dom/client';

/** Why Lull cannot work in this browser or at this address, and what the user can do about it. */
export interface StartupFailure {
  readonly what: string;
  readonly toDo: string;
}

/** Replaces the whole page, since nothing else would work. */
export function renderErrorPage(root: HTMLElement, error: StartupFailure): void {
  document.title = `${error.what} · Lull`;
  createRoot(root).render(<ErrorPage {...error} />);
}

const retry = { label: 'Try again', run: (): void => location.reload() };

export function ErrorPage({
  what,
  toDo,
  action = retry,
}: StartupFailure & { action?: typeof retry }) {
  return (
    <main className="problem">
      <img src="/icons/lull.svg" alt="" width={44} height={44} />
      <h1>{what}</h1>
      <p role="alert">{toDo}</p>
      <button className="btn ghost" type="button" onClick={action.run}>
        {action.label}
      </button>
    </main>
  );
}
