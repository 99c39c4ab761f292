/** The path includes any folders. */
export interface PickedFile {
  readonly path: string;
  readonly file: File;
}
