import type { KeyboardEvent } from 'react';

export function FileTabs({
  paths,
  shown,
  onShow,
}: {
  paths: readonly string[];
  shown: string;
  onShow: (path: string) => void;
}) {
  const move = (event: KeyboardEvent<HTMLElement>) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined) return;
    const next = (paths.indexOf(shown) + step + paths.length) % paths.length;
    onShow(paths[next]!);
    event.currentTarget.querySelectorAll('button')[next]!.focus();
  };
  return (
    <div className="tabs file-tabs" role="tablist" aria-label="Files" onKeyDown={move}>
      {paths.map((path) => (
        <button
          key={path}
          type="button"
          role="tab"
          aria-selected={path === shown}
          tabIndex={path === shown ? 0 : -1}
          onClick={() => onShow(path)}
        >
          {path}
        </button>
      ))}
    </div>
  );
}
