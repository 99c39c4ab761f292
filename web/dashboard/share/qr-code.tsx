import { useCallback } from 'react';
import { useLoaded } from '../shell/use-loaded.ts';

/** Light modules around the code: readers need them to find it. */
const quietModules = 4;

async function draw(text: string): Promise<{ size: number; path: string }> {
  // Loaded on demand: most pages never show a QR code.
  const { encode } = await import('uqr');
  const { size, data } = encode(text, { border: quietModules });
  const path = data
    .flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : '')))
    .join('');
  return { size, path };
}

/** Always dark on white, even in dark mode, because many cameras read nothing else. */
export function QrCode({ text, label }: { text: string; label: string }) {
  const { value: drawing, error } = useLoaded(useCallback(() => draw(text), [text]));
  if (error !== '')
    return <p className="sm mute">The QR code could not be loaded. The link works without it.</p>;
  return (
    <svg
      className="qr-code"
      viewBox={`0 0 ${drawing?.size ?? 1} ${drawing?.size ?? 1}`}
      role="img"
      aria-label={label}
      aria-busy={drawing === null}
    >
      <path d={drawing?.path ?? ''} />
    </svg>
  );
}
