// The services a boot document may name.
import type { ServiceFactory } from '../platform/service.ts';
import { abuseService } from './services/abuse/service.ts';
import { appsService } from './services/apps/service.ts';
import { blocksService } from './services/blocks/service.ts';
import { dormancyService } from './services/dormancy/service.ts';
import { durabilityService } from './services/durability/service.ts';
import { executorService } from './services/executor/service.ts';
import { groupsService } from './services/groups/service.ts';
import { ledgerService } from './services/ledger/service.ts';
import { membershipService } from './services/membership/service.ts';
import { namesService } from './services/names/service.ts';
import { queueService } from './services/queue/service.ts';
import { resourcesService } from './services/resources/service.ts';
import { rosterService } from './services/roster/service.ts';
import { schedulerService } from './services/scheduler/service.ts';
import { shardsService } from './services/shards/service.ts';
import { storageService } from './services/storage/service.ts';
import { trackerService } from './services/tracker/service.ts';
import { usageService } from './services/usage/service.ts';

/**
 * A factory with its contract type erased. That is safe because each factory only gets the context
 * of its own contract.
 */
// oxlint-disable-next-line typescript/no-explicit-any -- contracts are invariant: no common type but any holds them all
export type AnyServiceFactory = ServiceFactory<any>;
export type ServiceCatalogue = ReadonlyMap<string, AnyServiceFactory>;

/**
 * Started after the services that the boot document lists. An older page may get the current
 * document from a restarted server, and rejects services that it does not know, so newer services
 * are not listed there.
 */
export const unlistedServices: readonly string[] = [
  'durability',
  'names',
  'apps',
  'usage',
  'tracker',
  'shards',
  'dormancy',
  'storage',
  'roster',
];
/** Started before all others: it must be listening when `membership` connects to the server. */
export const servicesStartedFirst: readonly string[] = ['tracker'];

/**
 * The services that each one calls or subscribes to. A service reports to those below it, so there
 * is no cycle.
 */
export const serviceDependencies: Readonly<Record<string, readonly string[]>> = {
  membership: [],
  groups: ['membership'],
  resources: ['membership'],
  tracker: ['groups', 'membership'],
  names: ['groups', 'membership'],
  abuse: ['groups', 'membership', 'resources'],
  blocks: ['abuse', 'groups', 'membership', 'resources', 'tracker'],
  storage: ['abuse', 'blocks', 'resources'],
  ledger: ['abuse', 'blocks', 'groups', 'membership', 'resources', 'tracker'],
  durability: ['blocks', 'groups', 'ledger', 'membership', 'resources', 'tracker'],
  queue: ['blocks', 'groups', 'ledger', 'membership', 'tracker'],
  executor: ['blocks', 'ledger', 'membership', 'resources'],
  apps: ['abuse', 'blocks', 'executor', 'groups', 'membership', 'resources', 'tracker'],
  usage: ['apps', 'blocks', 'ledger', 'membership', 'tracker'],
  dormancy: ['apps', 'durability', 'ledger', 'membership', 'resources', 'tracker'],
  scheduler: [
    'blocks',
    'durability',
    'executor',
    'groups',
    'ledger',
    'membership',
    'queue',
    'resources',
  ],
  shards: [
    'blocks',
    'durability',
    'groups',
    'ledger',
    'membership',
    'queue',
    'scheduler',
    'tracker',
  ],
  roster: ['executor', 'membership', 'names', 'scheduler', 'tracker'],
};

export const serviceCatalogue: ServiceCatalogue = new Map<string, AnyServiceFactory>([
  ['tracker', trackerService],
  ['membership', membershipService],
  ['abuse', abuseService],
  ['groups', groupsService],
  ['resources', resourcesService],
  ['blocks', blocksService],
  ['ledger', ledgerService],
  ['durability', durabilityService],
  ['queue', queueService],
  ['executor', executorService],
  ['scheduler', schedulerService],
  ['shards', shardsService],
  ['names', namesService],
  ['apps', appsService],
  ['usage', usageService],
  ['dormancy', dormancyService],
  ['storage', storageService],
  ['roster', rosterService],
]);
