import { useContext } from 'react';
import { IsPartialContext } from './figure-saving.ts';
import { save } from '../downloads/save-blob.ts';
import { useCommand } from '../shell/deps.ts';
import type * as FigureSvg from './figure-svg.ts';
import { fileNameOf } from '../downloads/serialize-results.ts';

/** Print resolution at the width of a page. */
const pngScale = 3;

/** Buttons that save a figure as SVG or PNG. `draw` is only called on a click. */
export function SaveFigure({
  name,
  draw,
}: {
  name: string;
  draw: (svg: typeof FigureSvg) => string;
}) {
  const { run, busy, error } = useCommand();
  if (useContext(IsPartialContext)) return null;
  const saveAs = async (extension: 'svg' | 'png') => {
    const svg = new Blob([draw(await import('./figure-svg.ts'))], { type: 'image/svg+xml' });
    save(extension === 'svg' ? svg : await pngOf(svg), fileNameOf(name, extension));
  };
  return (
    <span className="save-figure sm">
      {(['png', 'svg'] as const).map((extension) => (
        <button
          key={extension}
          type="button"
          className="link"
          disabled={busy}
          aria-label={`Save ${name} as ${extension.toUpperCase()}`}
          onClick={() => run(() => saveAs(extension))}
        >
          {extension.toUpperCase()}
        </button>
      ))}
      {error === '' ? null : <span className="wrong">{error}</span>}
    </span>
  );
}

async function pngOf(svg: Blob): Promise<Blob> {
  const image = new Image();
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(await svg.text())}`;
  await image.decode();
  const canvas = document.createElement('canvas');
  canvas.width = image.naturalWidth * pngScale;
  canvas.height = image.naturalHeight * pngScale;
  canvas.getContext('2d')!.drawImage(image, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve, reject) =>
    canvas.toBlob((png) =>
      png === null
        ? reject(new Error('This browser could not create a PNG. Save the figure as SVG instead.'))
        : resolve(png),
    ),
  );
}
