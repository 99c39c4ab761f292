// The jobs that expired here last, so that a later reader learns what became of them.
import * as v from 'valibot';
import type { JobId } from '../../../../lib/ids.ts';
import type { Storage } from '../../../../platform/ports.ts';
import { jobIdSchema } from '../../../../protocol/schemas.ts';

const key = 'expired-jobs';
const rememberedMax = 2_000;
const idsSchema = v.array(jobIdSchema);

export class ExpiredJobs {
  #ids: readonly JobId[] = [];

  constructor(private readonly storage: Storage) {}

  async load(): Promise<void> {
    const stored = await this.storage.get('meta', key);
    if (stored.ok && v.is(idsSchema, stored.value)) this.#ids = stored.value;
  }

  has(id: JobId): boolean {
    return this.#ids.includes(id);
  }

  add(ids: readonly JobId[]): void {
    const news = ids.filter((id) => !this.has(id));
    if (news.length === 0) return;
    this.#ids = [...this.#ids, ...news].slice(-rememberedMax);
    void this.storage.write([{ table: 'meta', key, value: this.#ids }]);
  }
}
