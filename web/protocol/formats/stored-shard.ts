// An open shard, as its group stores it. Before format 7, its `batch` was named `part`.
import * as v from 'valibot';
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire } from '../../lib/encoding/wire-codec.ts';
import { homesSchema, shardSchema } from '../jobs/shard.ts';
import { jobIdSchema } from '../schemas.ts';
import { renameField } from './rename-field.ts';

const storedSchema = v.strictObject({ job: jobIdSchema, homes: homesSchema, shard: shardSchema });
type StoredShard = v.InferOutput<typeof storedSchema>;

export function decodeStoredShard(bytes: Uint8Array): StoredShard | undefined {
  const parsed = parse(storedSchema, renameField(decodeWire(bytes), 'shard', 'part', 'batch'));
  return parsed.success ? parsed.output : undefined;
}
