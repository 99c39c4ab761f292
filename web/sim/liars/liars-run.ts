// Measures how many wrong results survive voting, and what checking costs. Donors take one part after another, and the kernel's fold decides. There is no network, so tens of thousands of parts take seconds.
import { isHex64, type EventId, type IdentityId } from '../../kernel/lib/ids.ts';
import { sealOf } from '../../kernel/lib/seal.ts';
import { checkedShare } from '../../kernel/limits.ts';
import type { Said } from '../../kernel/protocol/votes.ts';
import type { EventBody } from '../../kernel/protocol/event.ts';
import { quorumOf, type JobManifest } from '../../kernel/protocol/job-manifest.ts';
import { JobFold } from '../../kernel/services/ledger/fold.ts';
import { computed, eventOf, hexNumber, manifestOf, someEvent, someIdentity, someJob } from '../../kernel/testing/made-up-jobs.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import type { Liar } from './liars.ts';

export interface LiarsOptions {
  readonly seed: string;
  readonly people: number;
  /** The share of donors that lie. */
  readonly share: number;
  readonly liars: readonly Liar[];
  readonly parts: number;
  readonly redundancy: JobManifest['redundancy'];
}

export interface LiarsResult {
  /** Parts that ended with a wrong result. */
  readonly wrong: number;
  readonly ended: boolean;
  readonly computed: number;
  readonly caught: number;
  readonly innocent: number;
}

interface Person {
  readonly identity: IdentityId;
  readonly number: number;
  readonly liar: Liar | undefined;
  readonly lives: number;
  resultCount: number;
}

interface Sealed {
  readonly identity: IdentityId;
  readonly seal: EventId;
  readonly resultHash: string;
}

const salt = new Uint8Array(16);

export function runLiars(options: LiarsOptions): LiarsResult {
  const { people: count, share, parts, redundancy } = options;
  const random = seededRandom(options.seed);
  const nextRandom = () => random.fraction();
  let identities = 0;
  let events = 0;
  let computations = 0;
  let innocent = 0;
  let caught = 0;
  const fold = new JobFold({ ...manifestOf(parts), v: 4, votes: 2, redundancy } as JobManifest);
  const friends = new Set<string>();
  const arrive = (number: number, liar: Liar | undefined, lives = liar?.comesBack ?? 0): Person => {
    const identity = someIdentity(++identities);
    if (liar !== undefined) friends.add(identity);
    return { identity, number, liar, lives, resultCount: 0 };
  };
  const lying = options.liars.length === 0 ? 0 : Math.round(share * count);
  let people = Array.from({ length: count }, (_, i) => arrive(i, i < lying ? options.liars[i % options.liars.length] : undefined));
  const hashes = new Map<string, string>();
  const hashOf = (text: string) => {
    const hash = hashes.get(text) ?? hexNumber(hashes.size + 1);
    hashes.set(text, hash);
    return hash;
  };
  const truth = (part: number) => hashOf(`the truth of ${part}`);
  const namedOf = new Map<number, string[]>();
  const sealedOf = new Map<number, Sealed[]>();

  const write = (body: EventBody, identity: IdentityId): EventId => {
    // Real ids are hashes, so their order must carry no information.
    const id = someEvent(Math.floor(nextRandom() * 2 ** 32) * 2 ** 20 + ++events);
    fold.add(id, { ...eventOf(body, identity, events), at: events });
    return id;
  };
  const name = (part: number, identity: IdentityId, resultHash: string, seals?: EventId[]) => {
    const known = namedOf.get(part) ?? [];
    namedOf.set(part, [...known, resultHash]);
    const body = computed([part, part + 1], { resultHash, ...(seals !== undefined && { opens: { salt, seals } }) });
    write(body, identity);
  };
  const answer = (person: Person, part: number, said: Said | undefined): string => {
    const named = namedOf.get(part) ?? [];
    const lie = person.liar?.lie(
      { part, said, named, resultCount: person.resultCount, isColluder: (id) => friends.has(id), nextRandom },
      person.number,
    );
    if (person.liar?.isLazy !== true) computations++;
    person.resultCount++;
    return lie === undefined ? truth(part) : isHex64(lie) ? lie : hashOf(lie);
  };

  const seal = (person: Person, part: number, resultHash: string) => {
    const { identity } = person;
    const range: [number, number] = [part, part + 1];
    const id = write({ kind: 'sealed', range, round: 0, seal: sealOf(someJob, identity, salt, { range, round: 0, resultHash }) }, identity);
    const sealed = [...(sealedOf.get(part) ?? []), { identity, seal: id, resultHash }];
    sealedOf.set(part, sealed);
    if (sealed.length < quorumOf(options)) return;
    sealedOf.delete(part);
    for (const one of sealed)
      name(
        part,
        one.identity,
        one.resultHash,
        sealed.map((other) => other.seal),
      );
  };

  const take = (person: Person): boolean => {
    const open = fold.undecided(0, parts, 4 * count);
    const mine: { part: number; said: Said | undefined }[] = [];
    for (const { range, said } of open) {
      const taken =
        said?.answered.includes(person.identity) === true ||
        sealedOf.get(range[0])?.some(({ identity }) => identity === person.identity) === true;
      for (let part = range[0]; part < range[1] && !taken && mine.length < 2 * count; part++) mine.push({ part, said });
    }
    const next = mine[Math.floor(nextRandom() * mine.length)];
    if (next === undefined) {
      const due = fold.closingChecks().find(({ answered }) => !answered.includes(person.identity));
      if (due !== undefined) name(due.range[0], person.identity, answer(person, due.range[0], undefined));
      return due !== undefined;
    }
    const { part, said } = next;
    const resultHash = answer(person, part, said);
    const partner = person.liar?.picksPartner && said === undefined && people.find((one) => one !== person && friends.has(one.identity));
    if (partner) {
      for (const one of [person, partner]) seal(one, part, resultHash);
      return true;
    }
    const { known } = fold.votes!.standing(person.identity);
    const waiting = said?.seals.some(({ identity }) => !said.answered.includes(identity)) === true;
    if (said?.disputed !== true && (!known || waiting)) {
      seal(person, part, resultHash);
      return true;
    }
    name(part, person.identity, resultHash);
    if (known && nextRandom() < checkedShare) {
      const lone = fold.votes!.aloneAt(nextRandom(), person.identity);
      if (lone !== undefined) name(lone.range[0], person.identity, answer(person, lone.range[0], undefined));
    }
    return true;
  };

  let idle = 0;
  while (!fold.ended && idle < 50 * count) {
    const person = people[Math.floor(nextRandom() * people.length)]!;
    idle = take(person) ? 0 : idle + 1;
    const gone = new Set<string>(fold.votes!.caught);
    people = people.flatMap((each) => {
      if (!gone.has(each.identity)) return [each];
      if (each.liar === undefined) innocent++;
      else caught++;
      return each.lives > 0 ? [arrive(each.number, each.liar, each.lives - 1)] : [];
    });
  }
  let wrong = 0;
  for (const { range, resultHash } of fold.decidedSpans(0, parts)) if (resultHash !== truth(range[0])) wrong += range[1] - range[0];
  return { wrong, ended: fold.ended, computed: computations, caught, innocent };
}
