import { useEffect, useState } from 'react';

/** Light modules around the code: readers need them to find it. */
const quietModules = 4;

interface Drawing {
  readonly size: number;
  readonly path: string;
}

/** Always dark on white, even in dark mode, because many cameras read nothing else. */
export function QrCode({ text, label }: { text: string; label: string }) {
  const [drawing, setDrawing] = useState<Drawing | 'absent' | null>(null);
  useEffect(() => {
    let cancelled = false;
    // Loaded on demand: most pages never show a QR code.
    import('uqr').then(
      ({ encode }) => {
        const { size, data } = encode(text, { border: quietModules });
        const path = data
          .flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : '')))
          .join('');
        if (!cancelled) setDrawing({ size, path });
      },
      () => cancelled || setDrawing('absent'),
    );
    return () => {
      cancelled = true;
    };
  }, [text]);
  if (drawing === 'absent')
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
