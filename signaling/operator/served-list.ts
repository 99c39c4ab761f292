// Serves one of the operator's signed lists. The file is the source of truth, so both the command
// line and the console can change it.
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { IdentityId } from '../../web/lib/ids.ts';
import type { ListKind } from '../../web/protocol/operator/signed-lists.ts';
import { writeFileAtomically } from '../owned-files.ts';
import { verifyList, readFileIfExists } from './operator-files.ts';

const checkEveryMs = 1_000;

interface ServedListContext {
  readonly directory: string;
  readonly nowMs: () => number;
  readonly report: (message: string) => void;
}

export class ServedList {
  readonly #path: string;
  #text = 'null';
  #version = 0;
  #stamp = '';
  #checkedAt = -Infinity;
  #replacing = false;

  constructor(
    private readonly kind: ListKind,
    private readonly key: IdentityId,
    private readonly context: ServedListContext,
  ) {
    this.#path = join(context.directory, kind.file);
  }

  /**
   * The list as JSON, reloaded when its file changes. If the file's signature is invalid, the last
   * valid list is served.
   */
  async text(): Promise<string> {
    if (this.context.nowMs() - this.#checkedAt >= checkEveryMs) await this.#reloadIfChanged();
    return this.#text;
  }

  /**
   * Accepts only the next version, so that a concurrent change is not overwritten.
   * @returns the HTTP status
   */
  async replace(text: string): Promise<number> {
    const opened = verifyList(this.kind, text, this.key);
    if ('error' in opened) return 400;
    if (this.#replacing) return 409;
    this.#replacing = true;
    try {
      await this.#reloadIfChanged();
      if (opened.list.version !== this.#version + 1) return 409;
      await writeFileAtomically(this.#path, `${text.trim()}\n`);
      await this.#reloadIfChanged();
      return 204;
    } catch (error) {
      this.context.report(
        `The ${this.kind.name} could not be written: ${(error as Error).message}`,
      );
      return 503;
    } finally {
      this.#replacing = false;
    }
  }

  async #reloadIfChanged(): Promise<void> {
    const { nowMs, report } = this.context;
    this.#checkedAt = nowMs();
    const found = await stat(this.#path).catch(() => undefined);
    const stamp = found === undefined ? '' : `${found.ino} ${found.mtimeMs} ${found.size}`;
    if (stamp === this.#stamp) return;
    const text = await readFileIfExists(this.#path).catch(() => undefined);
    this.#stamp = stamp;
    if (text === undefined)
      return report(`${this.kind.file} is missing; still serving the previous version.`);
    const opened = verifyList(this.kind, text, this.key);
    if ('error' in opened) return report(opened.error);
    this.#text = text.trim();
    this.#version = opened.list.version;
  }
}
