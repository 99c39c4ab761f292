// Replacements for Blob and File inside the sandbox. Native Blobs store their bytes outside the
// Worker, where they are not accounted for. These store them in the Worker, and are freed with it.
// They have no streams and no object URLs.
import { fileBytes, cacheFileBytes, type FileLike } from '../../web/lib/encoding/file-values.ts';
import { bytesIn } from '../../web/lib/bytes/buffer-views.ts';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

class HeldBlob implements FileLike {
  readonly type: string;
  readonly size: number;

  constructor(parts: Iterable<unknown> = [], { type = '' }: { readonly type?: string } = {}) {
    const bytes = concatBytes(
      [...parts].map((part) => held(part) ?? bytesIn(part) ?? encoder.encode(String(part))),
    );
    cacheFileBytes(this, bytes);
    this.type = String(type).toLowerCase();
    this.size = bytes.length;
  }

  async bytes(): Promise<Uint8Array<ArrayBuffer>> {
    return new Uint8Array(held(this)!);
  }
  async arrayBuffer(): Promise<ArrayBuffer> {
    return (await this.bytes()).buffer;
  }
  async text(): Promise<string> {
    return decoder.decode(held(this));
  }
  slice(start = 0, end = this.size, type = ''): HeldBlob {
    return new HeldBlob([held(this)!.slice(start, end)], { type });
  }
  get [Symbol.toStringTag](): string {
    return 'Blob';
  }
}

class HeldFile extends HeldBlob {
  readonly name: string;
  readonly lastModified: number;

  constructor(
    parts: Iterable<unknown>,
    name: string,
    options: { readonly type?: string; readonly lastModified?: number } = {},
  ) {
    super(parts, options);
    this.name = String(name);
    // A fixed default, so that the result is the same on every donor.
    this.lastModified = options.lastModified ?? 0;
  }
  override get [Symbol.toStringTag](): string {
    return 'File';
  }
}

const held = (value: unknown) => (value instanceof HeldBlob ? fileBytes(value) : undefined);

export const heldFiles = { Blob: HeldBlob, File: HeldFile };
