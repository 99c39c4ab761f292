/**
 * Replaces the browser's class, so that images in results can be decoded. Injected by the build.
 */
export class ImageData {
  readonly colorSpace: string;

  constructor(
    readonly data: Uint8ClampedArray,
    readonly width: number,
    readonly height: number,
    { colorSpace = 'srgb' }: { readonly colorSpace?: string } = {},
  ) {
    this.colorSpace = colorSpace;
  }

  get [Symbol.toStringTag](): string {
    return 'ImageData';
  }
}
