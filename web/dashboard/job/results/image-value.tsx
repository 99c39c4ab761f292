import { useEffect, useState } from 'react';
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { fileBytes, isFile, isPicture } from '../../../lib/encoding/file-values.ts';
import { imageTypeOf } from '../../downloads/zip-entries.ts';
import { tileOf } from '../../charts/result-shapes.ts';
import { BitmapFigure } from '../../charts/figures.tsx';

/**
 * Renders a result that is a picture or a tile, and nothing otherwise. Encoded bytes go into an
 * `img` element, where they cannot run code.
 */
export function ImageValue({ value, name }: { value: unknown; name: string }) {
  const [url, setUrl] = useState('');
  const data = isFile(value)
    ? fileBytes(value)
    : ArrayBuffer.isView(value)
      ? bytesIn(value)
      : undefined;
  const bytes = data === undefined ? null : new Uint8Array(data);
  const type = bytes === null ? null : imageTypeOf(bytes);
  useEffect(() => {
    if (bytes === null || type === null) return undefined;
    const objectUrl = URL.createObjectURL(new Blob([bytes], { type }));
    // oxlint-disable-next-line react/set-state-in-effect -- the object URL must be revoked together with the element
    setUrl(objectUrl);
    return () => URL.revokeObjectURL(objectUrl);
    // oxlint-disable-next-line react/exhaustive-deps -- `bytes` is a copy of `value`, recreated on every render
  }, [value, type]);
  if (isPicture(value))
    return <BitmapFigure title="" width={value.width} height={value.height} rgba={value.data} />;
  const tile = tileOf(value);
  if (tile !== null)
    return <BitmapFigure title="" width={tile.width} height={tile.height} rgba={tile.rgba} />;
  return type === null || url === '' ? null : <img className="picture" src={url} alt={name} />;
}
