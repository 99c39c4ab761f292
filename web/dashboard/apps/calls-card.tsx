// A prompt for calling an app, with a log of this page's calls and their responses.
import { useLayoutEffect, useRef, useState, type KeyboardEvent, type ReactNode } from 'react';
import { userMessageOf } from '../shell/deps.ts';
import { count } from '../../data/text/format.ts';

const shownMax = 50;

interface Exchange {
  readonly number: number;
  readonly line: string;
  /** Undefined while the call is pending. */
  readonly outcome?: { readonly shown: ReactNode; readonly tookMs: number };
}

export interface CallSuggestion {
  readonly label: string;
  readonly line: string;
}

interface Props {
  readonly label: string;
  /** Shown before the first call. */
  readonly help: ReactNode;
  readonly suggestions?: readonly CallSuggestion[];
  /** Resolves with the rendered response. */
  readonly send: (line: string) => Promise<ReactNode>;
}

export function CallsCard({ label, help, suggestions = [], send }: Props) {
  const [exchanges, setExchanges] = useState<readonly Exchange[]>([]);
  const [line, setLine] = useState('');
  const log = useRef<HTMLDivElement>(null);
  const prompt = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => {
    log.current?.scrollTo(0, log.current.scrollHeight);
  }, [exchanges]);

  const submit = async () => {
    if (line.trim() === '') return;
    const asked = { number: (exchanges.at(-1)?.number ?? 0) + 1, line };
    setExchanges((before) => [...before, asked].slice(-shownMax));
    setLine('');
    const startedAt = performance.now();
    const shown = await send(line).catch((error: unknown) => (
      <p className="wrong">{userMessageOf(error)}</p>
    ));
    const outcome = { shown, tookMs: performance.now() - startedAt };
    setExchanges((before) => before.map((each) => (each === asked ? { ...asked, outcome } : each)));
  };

  const onKey = (event: KeyboardEvent) => {
    if (event.shiftKey || event.nativeEvent.isComposing) return;
    if (event.key === 'Enter') {
      event.preventDefault();
      void submit();
    }
    // The arrows recall earlier lines, but never replace one that was edited.
    const earlier = [...new Set(['', ...exchanges.map((each) => each.line).toReversed()])];
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (step === undefined || !earlier.includes(line)) return;
    event.preventDefault();
    setLine(earlier[earlier.indexOf(line) + step] ?? line);
  };

  return (
    <section className="card stack" aria-label="Calls">
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- it scrolls, so the keyboard must reach it */}
      <div ref={log} className="calls" role="log" aria-label="Responses" tabIndex={0}>
        {exchanges.length === 0 ? <p className="calls-help mute">{help}</p> : null}
        {exchanges.map(({ number, line: asked, outcome }) => (
          <div key={number} className="exchange">
            <code>{asked}</code>
            <span className="mute">
              {outcome === undefined ? 'waiting' : `${count(Math.round(outcome.tookMs))} ms`}
            </span>
            <div>{outcome?.shown}</div>
          </div>
        ))}
      </div>
      <div className="prompt">
        <textarea
          ref={prompt}
          className="code"
          rows={Math.min(6, line.split('\n').length)}
          aria-label={label}
          placeholder={label}
          spellCheck={false}
          autoCapitalize="off"
          enterKeyHint="send"
          value={line}
          onChange={({ target }) => setLine(target.value)}
          onKeyDown={onKey}
        />
        <button type="button" className="btn" onClick={() => void submit()}>
          Send
        </button>
      </div>
      <div className="between">
        <div className="button-row">
          {suggestions.map((suggestion) => (
            <button
              key={suggestion.line}
              type="button"
              className="btn ghost small"
              onClick={() => {
                setLine(suggestion.line);
                prompt.current?.focus();
              }}
            >
              {suggestion.label}
            </button>
          ))}
        </div>
        <span className="hint wide-only">Enter sends, ↑ recalls</span>
      </div>
    </section>
  );
}
