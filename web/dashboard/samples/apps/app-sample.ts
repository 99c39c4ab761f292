export interface AppSample {
  /** Passed as `args.page`, to select the app's view. */
  readonly id: string;
  readonly name: string;
  readonly about: string;
  readonly code: string;
  /**
   * The address of a script that is appended to the code, because the sandbox cannot import
   * anything.
   */
  readonly library?: string;
  /** Addresses of the files that it reads, by name. */
  readonly shared?: Readonly<Record<string, string>>;
}

/** Marks the start of a library. Pages show and edit only the code above it. */
export const libraryMark = '\n// ---- library\n';

export function splitLibrary(text: string): { readonly code: string; readonly library: string } {
  const at = text.indexOf(libraryMark);
  return at < 0
    ? { code: text, library: '' }
    : { code: text.slice(0, at), library: text.slice(at) };
}
