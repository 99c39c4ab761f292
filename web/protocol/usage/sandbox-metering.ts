// Resource usage as measured inside a sandbox. Untrusted code can reach the meter, so measurements
// are validated like any other input.
import type { Resource, ResourceUsage } from './resource-usage.ts';

export interface FileUse {
  readonly path: string;
  opened: number;
  readBytes: number;
  writtenBytes: number;
}

export interface MeteredUsage {
  readonly used: ResourceUsage;
  readonly files: readonly FileUse[];
}

const filesNamedMax = 32;
const pathCharsMax = 200;
const otherFiles = '(other files)';

/** Time, input and output are not among these: the page counts them. */
const sandboxResources: readonly Resource[] = [
  'memoryMiBMs',
  'memoryPeakBytes',
  'readBytes',
  'writtenBytes',
  'filesOpened',
  'systemCalls',
  'processes',
];

/** Counts by file. Once there are too many names, further files share one entry. */
export class FileUses {
  readonly #byPath = new Map<string, FileUse>();

  at(fullPath: string): FileUse {
    const name = fullPath.slice(0, pathCharsMax);
    const path = this.#byPath.size < filesNamedMax || this.#byPath.has(name) ? name : otherFiles;
    let file = this.#byPath.get(path);
    if (file === undefined)
      this.#byPath.set(path, (file = { path, opened: 0, readBytes: 0, writtenBytes: 0 }));
    return file;
  }

  add(files: readonly FileUse[], share = 1): void {
    for (const { path, opened, readBytes, writtenBytes } of files) {
      const file = this.at(path);
      file.opened += Math.round(share * opened);
      file.readBytes += Math.round(share * readBytes);
      file.writtenBytes += Math.round(share * writtenBytes);
    }
  }

  /** Returns all entries and clears them. */
  take(): FileUse[] {
    const files = [...this.#byPath.values()];
    this.#byPath.clear();
    return files;
  }
}

const isAmount = (value: unknown): value is number =>
  typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER;
const fieldsOf = (value: unknown) => Object(value) as Record<string, unknown>;

/** Copies the valid measurements out of an untrusted value. */
export function parseMeteredUsage(value: unknown): MeteredUsage {
  const { used, files } = fieldsOf(value);
  const amounts = sandboxResources.map((resource) => [resource, fieldsOf(used)[resource]] as const);
  return {
    used: Object.fromEntries(amounts.filter(([, amount]) => isAmount(amount))),
    files: fileUsesIn(files),
  };
}

export function fileUsesIn(value: unknown): FileUse[] {
  if (!Array.isArray(value)) return [];
  return Array.from({ length: Math.min(value.length, filesNamedMax + 1) }, (_, i) =>
    fieldsOf(value[i]),
  ).flatMap(({ path, opened, readBytes, writtenBytes }) =>
    typeof path === 'string' && isAmount(opened) && isAmount(readBytes) && isAmount(writtenBytes)
      ? [{ path: path.slice(0, pathCharsMax), opened, readBytes, writtenBytes }]
      : [],
  );
}
