// The engines that a site serves, as its build lists them for the page.

/**
 * A file of an engine. Only the build compresses it, so that sizes and ranges count the bytes on
 * the wire.
 */
export interface EngineFile {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The first 32 hex digits of each segment's SHA-256, by which a peer's copy is checked. */
  readonly segments: readonly string[];
}

export interface SiteEngine {
  readonly script: EngineFile;
  readonly assets: Readonly<Record<string, EngineFile>>;
}

/** The engines by runtime. A 'built-in' one is included in the sandbox page. */
export type EngineIndex = Readonly<Partial<Record<string, 'built-in' | SiteEngine>>>;
