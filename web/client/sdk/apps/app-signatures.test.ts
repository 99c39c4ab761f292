// A keeper that signs in the name of a caller or the owner.
import { expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import {
  appStatement,
  callsStatement,
  historyStatement,
  revisionStatement,
  type Calls,
} from '../../../protocol/app-schemas.ts';
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { testSigner } from '../../../kernel/testing/test-crypto.ts';
import { hostTestApp } from '../testing/hosted-app.ts';

/** The primary is the forger, and `to` addresses a donor that has agreed to become a keeper. */
async function withForger() {
  const { app, done, owner, donors, primary } = await hostTestApp(2, { replicas: 1 });
  await done(app.call(1));
  const { bus, name, peer } = primary();
  const signer = testSigner(`apps ${name}`);
  expect(signer.identity).toBe(bus.self.identity);
  const to = { peer: donors.find((donor) => donor.peer !== peer)!.peer };
  const told = unwrap(await done(bus.ask(appsContract.getAnnouncement, { app: app.id }))).body;
  unwrap(await done(bus.ask(appsContract.recruitKeeper, { app: told.app }, to)));
  return { app: app.id, done, owner: owner.bus.self, bus, signer, to, told };
}

const refusal = (text: string) => ({ fault: { message: expect.stringContaining(text) } });

test('a keeper cannot sign calls for a caller', async () => {
  const { app, done, owner, bus, signer, to } = await withForger();
  const signed = async (caller: Calls['caller'], identity: Calls['identity']) => {
    const calls = { caller, identity, number: 2, calls: [Uint8Array.of(2)] };
    return { ...calls, signature: await signer.sign(callsStatement(app, calls)) };
  };
  const replicate = (calls: Calls) => {
    const body = { kind: 'calls' as const, calls, at: 0, chance: '0'.repeat(64), failed: [] };
    const message = {
      t: 'append-entries' as const,
      term: 1,
      after: { term: 1, index: 99 },
      entries: [{ term: 1, body }],
      leaderCommit: 0,
    };
    return done(bus.ask(appsContract.sendRaftMessage, { app, history: 1, message }, to));
  };
  const submit = (calls: Calls) => done(bus.ask(appsContract.submitCalls, { app, calls }));
  const unsigned = refusal('not signed by their caller');
  expect.soft(await replicate(await signed(owner.peer, owner.identity))).toMatchObject(unsigned);
  expect.soft(await replicate(await signed(owner.peer, signer.identity))).toMatchObject(unsigned);
  expect.soft(await submit(await signed(bus.self.peer, owner.identity))).toMatchObject(unsigned);
  expect(await replicate(await signed(bus.self.peer, signer.identity))).toMatchObject({ ok: true });
});

test('a keeper cannot sign a manifest, history, revision or certificate for the owner', async () => {
  const { app, done, bus, signer, to, told } = await withForger();
  const { manifest } = told.app;
  const history = { ...told.app.history, members: [bus.self.peer, to.peer] };
  const root = { history, historySignature: await signer.sign(historyStatement(app, history)) };
  const forgeries = {
    manifest: { app: { ...told.app, signature: await signer.sign(appStatement(app)) } },
    history: { app: { ...told.app, ...root } },
    revision: {
      revision: { manifest, signature: await signer.sign(revisionStatement(app, manifest)) },
    },
  };
  for (const [name, forged] of Object.entries(forgeries)) {
    const reply = await done(bus.ask(appsContract.announceApp, { ...told, ...forged }, to));
    expect.soft(reply, name).toMatchObject(refusal('is not signed by'));
  }
  const certificate = { ...root, links: [] };
  expect(
    await done(bus.ask(appsContract.storeCertificate, { app, certificate }, to)),
  ).toMatchObject(refusal('does not lead to the owner'));
});
