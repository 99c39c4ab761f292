// Implements `lull peers`, `lull services` and `lull request`.
import type { RequestVerb, Services } from '../../client/api/types.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { parseAppCall } from '../../data/text/parse-app-call.ts';
import { exitCodes, withNet, type CommandContext } from '../command-context.ts';
import type { PeersCommand, RequestCommand, ServicesCommand } from '../commands/services.ts';
import { toJsonLine } from '../output/formatted-result-stream.ts';
import {
  formatTotals,
  isOnlyThisCommand,
  machineCells,
  machineColumns,
} from '../output/roster-table.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import { formatColumns } from '../output/text-table.ts';

/** Runs the command, and returns its exit code. @throws LullError, OutputError */
export function runPeerCommand(
  command: PeersCommand | ServicesCommand | RequestCommand,
  context: CommandContext,
): Promise<number> {
  return withNet(command, context, async (net) => {
    const text = await (command.kind === 'peers'
      ? (command.machines ? listMachines : listPeers)(net, command)
      : command.kind === 'services'
        ? listServices(net, command)
        : request(net, command));
    await context.stdout.write(context.stdout.isTerminal ? sanitizeForTerminal(text) : text);
    return exitCodes.success;
  });
}

const jsonLines = (rows: readonly object[]) =>
  rows.map((row) => `${JSON.stringify(row)}\n`).join('');

const table = (head: readonly string[], rows: readonly (readonly string[])[]) =>
  `${formatColumns([head, ...rows], head.length).replaceAll(/ +$/gm, '')}\n`;

/** Lists the peers except for the command's own, which ends before anybody could use it. */
async function listPeers(net: Services, { json }: PeersCommand): Promise<string> {
  const peers = (await net.findPeers()).filter(({ self }) => !self);
  if (json) return jsonLines(peers);
  return table(
    ['URI', 'Name', 'Stores'],
    peers.map(({ uri, name, offer }) => [uri, name, offer?.storage.keeps ? 'yes' : 'no']),
  );
}

async function listMachines(net: Services, { json }: PeersCommand): Promise<string> {
  const roster = await net.roster();
  const machines = roster.machines.filter((machine) => !isOnlyThisCommand(machine));
  if (json) return jsonLines(machines);
  return `${table(machineColumns, machines.map(machineCells))}\n${formatTotals(roster)}\n`;
}

async function listServices(net: Services, { peer, json }: ServicesCommand): Promise<string> {
  const services = await net.services(peer);
  if (json) return jsonLines(services);
  const rows = services.flatMap(({ uri, resources }) =>
    Object.entries(resources).map(([resource, verbs]) => [`${uri}/${resource}`, verbs.join(' ')]),
  );
  const internal = services.filter(({ resources }) => Object.keys(resources).length === 0);
  return `${table(['URI', 'Verbs'], rows)}\nInternal: ${internal.map(({ name }) => name).join(', ')}\n`;
}

async function request(net: Services, command: RequestCommand): Promise<string> {
  const { uri, verb, timeoutMs } = command;
  const value = command.value === undefined ? undefined : parseAppCall(command.value, 'js');
  try {
    // The SDK checks the verb.
    return await toJsonLine(await net.request(uri, verb as RequestVerb, value, { timeoutMs }));
  } catch (error) {
    // The message names the error's code, because most codes share one exit code.
    throw error instanceof LullError
      ? new LullError(error.code, `${error.code}: ${error.message}`)
      : error;
  }
}
