// Measures how many wrong results survive voting, and what checking costs. Donors take one part
// after another, and the kernel's fold decides. There is no network, so tens of thousands of parts
// take seconds.
import { isHex64, type EventId, type IdentityId } from '../../../web/lib/ids.ts';
import { sealOf } from '../../../web/protocol/verification/result-seal.ts';
import { spotCheckShare } from '../../../web/protocol/limits.ts';
import type { PartVotes } from '../../../web/protocol/jobs/votes.ts';
import type { EventBody } from '../../../web/protocol/jobs/ledger-event.ts';
import { quorumOf, type JobManifest } from '../../../web/protocol/jobs/job-manifest.ts';
import { JobFold } from '../../../web/kernel/services/ledger/fold/job-fold.ts';
import {
  computed,
  eventOf,
  hexNumber,
  manifestOf,
  someEvent,
  someIdentity,
  someJob,
} from '../../../web/kernel/testing/fake-jobs.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import type { LiarStrategy } from './liar-strategies.ts';

export interface LiarsOptions {
  readonly seed: string;
  readonly people: number;
  /** The share of donors that lie. */
  readonly share: number;
  readonly liars: readonly LiarStrategy[];
  readonly parts: number;
  readonly redundancy: JobManifest['redundancy'];
}

export interface LiarsResult {
  /** Parts that ended with a wrong result. */
  readonly wrong: number;
  readonly ended: boolean;
  readonly computed: number;
  readonly convicted: number;
  readonly innocent: number;
}

interface SimDonor {
  readonly identity: IdentityId;
  readonly number: number;
  readonly liar: LiarStrategy | undefined;
  readonly lives: number;
  resultCount: number;
}

interface SealedResult {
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
  let convicted = 0;
  const fold = new JobFold({ ...manifestOf(parts), v: 4, votes: 2, redundancy } as JobManifest);
  const colluders = new Set<string>();
  const addDonor = (
    number: number,
    liar: LiarStrategy | undefined,
    lives = liar?.comesBack ?? 0,
  ): SimDonor => {
    const identity = someIdentity(++identities);
    if (liar !== undefined) colluders.add(identity);
    return { identity, number, liar, lives, resultCount: 0 };
  };
  const lying = options.liars.length === 0 ? 0 : Math.round(share * count);
  let people = Array.from({ length: count }, (_, i) =>
    addDonor(i, i < lying ? options.liars[i % options.liars.length] : undefined),
  );
  const hashes = new Map<string, string>();
  const hashOf = (text: string) => {
    const hash = hashes.get(text) ?? hexNumber(hashes.size + 1);
    hashes.set(text, hash);
    return hash;
  };
  const truth = (part: number) => hashOf(`the truth of ${part}`);
  const revealedByPart = new Map<number, string[]>();
  const sealedByPart = new Map<number, SealedResult[]>();

  const write = (body: EventBody, identity: IdentityId): EventId => {
    // Real ids are hashes, so their order must carry no information.
    const id = someEvent(Math.floor(nextRandom() * 2 ** 32) * 2 ** 20 + ++events);
    fold.add(id, { ...eventOf(body, identity, events), at: events });
    return id;
  };
  const reveal = (part: number, identity: IdentityId, resultHash: string, seals?: EventId[]) => {
    const known = revealedByPart.get(part) ?? [];
    revealedByPart.set(part, [...known, resultHash]);
    const body = computed([part, part + 1], {
      resultHash,
      ...(seals !== undefined && { opens: { salt, seals } }),
    });
    write(body, identity);
  };
  const resultOf = (donor: SimDonor, part: number, votes: PartVotes | undefined): string => {
    const named = revealedByPart.get(part) ?? [];
    const lie = donor.liar?.lie(
      {
        part,
        said: votes,
        named,
        resultCount: donor.resultCount,
        isColluder: (id) => colluders.has(id),
        nextRandom,
      },
      donor.number,
    );
    if (donor.liar?.isLazy !== true) computations++;
    donor.resultCount++;
    return lie === undefined ? truth(part) : isHex64(lie) ? lie : hashOf(lie);
  };

  const seal = (donor: SimDonor, part: number, resultHash: string) => {
    const { identity } = donor;
    const range: [number, number] = [part, part + 1];
    const id = write(
      {
        kind: 'sealed',
        range,
        round: 0,
        seal: sealOf(someJob, identity, salt, { range, round: 0, resultHash }),
      },
      identity,
    );
    const sealed = [...(sealedByPart.get(part) ?? []), { identity, seal: id, resultHash }];
    sealedByPart.set(part, sealed);
    if (sealed.length < quorumOf(options)) return;
    sealedByPart.delete(part);
    for (const one of sealed)
      reveal(
        part,
        one.identity,
        one.resultHash,
        sealed.map((other) => other.seal),
      );
  };

  const takePart = (donor: SimDonor): boolean => {
    const open = fold.undecided(0, parts, 4 * count);
    const mine: { part: number; said: PartVotes | undefined }[] = [];
    for (const { range, votes } of open) {
      const taken =
        votes?.answered.includes(donor.identity) === true ||
        sealedByPart.get(range[0])?.some(({ identity }) => identity === donor.identity) === true;
      for (let part = range[0]; part < range[1] && !taken && mine.length < 2 * count; part++)
        mine.push({ part, said: votes });
    }
    const next = mine[Math.floor(nextRandom() * mine.length)];
    if (next === undefined) {
      const due = fold.closingChecks().find(({ answered }) => !answered.includes(donor.identity));
      if (due !== undefined)
        reveal(due.range[0], donor.identity, resultOf(donor, due.range[0], undefined));
      return due !== undefined;
    }
    const { part, said } = next;
    const resultHash = resultOf(donor, part, said);
    const partner =
      donor.liar?.picksPartner &&
      said === undefined &&
      people.find((one) => one !== donor && colluders.has(one.identity));
    if (partner) {
      for (const one of [donor, partner]) seal(one, part, resultHash);
      return true;
    }
    const { known } = fold.votes!.donorStatus(donor.identity);
    const waiting = said?.seals.some(({ identity }) => !said.answered.includes(identity)) === true;
    if (said?.disputed !== true && (!known || waiting)) {
      seal(donor, part, resultHash);
      return true;
    }
    reveal(part, donor.identity, resultHash);
    if (known && nextRandom() < spotCheckShare) {
      const lone = fold.votes!.pickUnconfirmed(nextRandom(), donor.identity);
      if (lone !== undefined)
        reveal(lone.range[0], donor.identity, resultOf(donor, lone.range[0], undefined));
    }
    return true;
  };

  let idle = 0;
  while (!fold.ended && idle < 50 * count) {
    const donor = people[Math.floor(nextRandom() * people.length)]!;
    idle = takePart(donor) ? 0 : idle + 1;
    const gone = new Set<string>(fold.votes!.convicted);
    people = people.flatMap((each) => {
      if (!gone.has(each.identity)) return [each];
      if (each.liar === undefined) innocent++;
      else convicted++;
      return each.lives > 0 ? [addDonor(each.number, each.liar, each.lives - 1)] : [];
    });
  }
  let wrong = 0;
  for (const { range, resultHash } of fold.decidedSpans(0, parts))
    if (resultHash !== truth(range[0])) wrong += range[1] - range[0];
  return { wrong, ended: fold.ended, computed: computations, convicted, innocent };
}
