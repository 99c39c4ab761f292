import { expect, test } from 'vitest';
import { jobId, objectId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { encodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { encodeResultMetadata, resultType } from '../../../protocol/formats/result-metadata.ts';
import { checkpointStatement } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { TestGroup } from '../../testing/test-group.ts';
import { testSigner } from '../../testing/test-crypto.ts';
import { MeasurementReader } from './measurement-reader.ts';

test('drops receipts that are forged or belong to another job', async () => {
  const group = new TestGroup({ seed: 'receipts', script: () => 'hang' });
  const { clock } = group;
  const { bus } = (await group.start('finisher')).kernel;
  const signer = testSigner('earlier');
  const job = jobId('1'.repeat(64));
  const sign = async (of: typeof job) => {
    const unsigned = {
      job: of,
      item: 0,
      round: 0,
      step: 5_000,
      object: objectId('2'.repeat(64)),
      by: signer.identity,
    };
    return { ...unsigned, signature: await signer.sign(checkpointStatement(unsigned)) };
  };
  const [honest, foreign] = [await sign(job), await sign(jobId('3'.repeat(64)))];
  const receipts = [
    honest,
    { ...honest, step: 9_000 },
    { ...honest, by: bus.self.identity },
    foreign,
    { ...foreign, job },
  ];
  const blob = {
    first: 0,
    values: { ends: Uint32Array.of(0), bytes: new Uint8Array(0) },
    tookMs: Float32Array.of(1),
    errors: [],
    logs: [],
  };
  const request = {
    name: '',
    type: resultType,
    metadata: encodeResultMetadata({ used: { calls: 1 }, hasReceipts: true }),
    expires: clock.wall() + 3_600_000,
    segments: [0],
  };
  const buffers = [encodeResultBlob(blob, [], receipts)];
  const { id } = unwrap(
    await clock.finish(bus.ask(blocksContract.putObject, request, { buffers })),
  ).body;
  const { measurements: readings } = new MeasurementReader(bus, { clock, signer }, job);
  await clock.finish(readings.fetch([id], clock.now() + 5_000));
  expect(readings.values.get(id)).toEqual({
    by: bus.self.identity,
    used: { calls: 1 },
    receipts: [honest],
  });
});
