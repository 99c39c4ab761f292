import { useMemo, type KeyboardEvent } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import type { Neighbour } from '../../protocol/contracts/groups.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { machinesOf, type Machine } from '../../protocol/donors/machines.ts';
import { useSnapshot } from '../shell/deps.ts';
import { useLabelOf } from '../shell/use-label-of.ts';
import { plural } from '../../data/text/format.ts';
import {
  headingBox,
  lineBoxes,
  placeLabels,
  type LabelSide,
  type MapLabel,
  type NamedDot,
} from './map-labels.ts';
import {
  homeRadius,
  mapLayout,
  homePositionsOf,
  neighbourPositionsOf,
  type MapCircle,
  type MapLayout,
  type MapPoint,
} from './map-layout.ts';
import {
  legendEntries,
  peerStatusOf,
  remotePeerStatus,
  type StatusShape,
  type PeerStatus,
} from './peer-status.ts';
import { reachabilityOf } from './neighbour-messages.ts';

interface MapProps {
  /** This tab's comes first. */
  readonly machines: readonly Machine<Member>[];
  readonly name: string;
  readonly neighbours: readonly Neighbour[];
  readonly chosen: string;
  readonly onSelect: (peer: string) => void;
}

/**
 * Draws this tab's group in the middle, its neighbours around it, and bridge links as lines between
 * tabs.
 */
export function GroupMap({ machines, name, neighbours, chosen, onSelect }: MapProps) {
  const links = useSnapshot((snapshot) => snapshot.links);
  const labelOf = useLabelOf();
  const members = machines.map(({ member }) => member);
  const { circles, box } = mapLayout(neighbours.length);
  const positions = homePositionsOf(members.length, homeRadius, neighbours.length > 0);
  const bridgeEnds = new Set(neighbours.flatMap(({ bridges }) => bridges.map(({ here }) => here)));
  const linked = new Set<string>(links.map(({ peer }) => peer));
  const at = new Map<string, MapPoint>(
    machines.flatMap(({ peers }, i) => peers.map((peer) => [peer, positions[i]!] as const)),
  );
  const remoteMembers = neighbours.map((neighbour, i) => membersOn(neighbour, circles[i]!));
  for (const dots of remoteMembers)
    for (const { peers, position } of dots) for (const peer of peers) at.set(peer, position);
  const bridgeLines = neighbours.flatMap(({ group, bridges }) =>
    bridges.flatMap(({ here, there }) => {
      const [from, to] = [at.get(here), at.get(there)];
      return from && to ? [{ group, here, there, from, to }] : [];
    }),
  );
  const headings = [
    { text: name, x: 0, y: -homeRadius - 24 },
    ...neighbours.map((neighbour, i) => ({
      text: neighbour.name,
      x: circles[i]!.x,
      y: circles[i]!.y - circles[i]!.radius - 8,
    })),
  ];
  const nodes: MapNode[] = [
    ...members.map((member, i) => ({
      peer: member.peer,
      dot: {
        ...positions[i]!,
        radius: i === 0 ? 17 : 12,
        name: i === 0 ? 'you' : labelOf(member.identity),
        side: labelSideOf(positions[i]!, i === 0 || bridgeEnds.has(member.peer)),
      },
      title: `${i === 0 ? 'you, ' : ''}${labelOf(member.identity)}`,
      status: peerStatusOf(member),
    })),
    ...remoteMembers.flatMap((dots, i) =>
      dots.map(({ peer, identity, position, status }) => ({
        peer,
        dot: {
          ...position,
          radius: 9,
          name: labelOf(identity),
          side: labelSideOf({ x: 0, y: position.y - circles[i]!.y }, true),
        },
        title: `${labelOf(identity)} of ${neighbours[i]!.name}`,
        status,
      })),
    ),
  ];
  const labels = useLabels(
    nodes.map(({ dot }) => dot),
    headings,
    bridgeLines,
    box,
    neighbours.length > 0 ? fontSizes.withNeighbours : fontSizes.alone,
  );
  return (
    <svg
      viewBox={`${box.x} ${box.y} ${box.width} ${box.height}`}
      className={neighbours.length > 0 ? 'wide-map' : undefined}
      role="group"
      aria-label={`${name}: ${plural(members.length, 'machine')}${neighbours.length > 0 ? `, ${plural(neighbours.length, 'neighbouring group')}` : ''}`}
    >
      <circle className="group-circle" r={homeRadius + 14} />
      {neighbours.map((neighbour, i) => {
        const { x, y, radius } = circles[i]!;
        return (
          <circle
            key={neighbour.group}
            className={
              reachabilityOf(neighbour).tone === 'coral' ? 'group-circle cut' : 'group-circle'
            }
            cx={x}
            cy={y}
            r={radius}
          />
        );
      })}
      {members.map(({ peer }, i) => {
        if (i === 0) return null;
        const position = positions[i]!;
        return (
          <line
            key={peer}
            className={linked.has(peer) ? 'link-line' : 'link-line relayed'}
            x1={0}
            y1={0}
            x2={position.x}
            y2={position.y}
          />
        );
      })}
      {bridgeLines.map(({ group, here, there, from, to }) => (
        <line
          key={`${group} ${here} ${there}`}
          className="bridge-line"
          x1={from.x}
          y1={from.y}
          x2={to.x}
          y2={to.y}
        >
          <title>{`Link from ${nameOf(here)} to ${nameOf(there)}`}</title>
        </line>
      ))}
      {/* Labels come after the lines, so that they are drawn over them. */}
      {headings.map(({ text, x, y }, i) => (
        <text key={i} className="group-name" x={x} y={y}>
          {text}
        </text>
      ))}
      {nodes.map((node, i) => (
        <Node
          key={node.peer}
          node={node}
          labels={labels.map(({ className, placed }) => ({ className, label: placed[i] ?? null }))}
          chosen={node.peer === chosen}
          onSelect={() => onSelect(node.peer)}
        />
      ))}
    </svg>
  );
}

interface MapNode {
  readonly peer: string;
  readonly dot: NamedDot;
  readonly title: string;
  readonly status: PeerStatus;
}

/** These are the sizes in the style sheets, by the class that shows a text only at that width. */
const fontSizes = {
  alone: { 'wide-only': 14, 'phone-only': 20 },
  withNeighbours: { 'wide-only': 19, 'phone-only': 26 },
};

/** A phone's text is larger relative to the map, so the names are placed once for each width. */
function useLabels(
  dots: readonly NamedDot[],
  headings: readonly (MapPoint & { readonly text: string })[],
  lines: readonly { readonly from: MapPoint; readonly to: MapPoint }[],
  bounds: MapLayout['box'],
  sizes: Readonly<Record<string, number>>,
) {
  const key = JSON.stringify([dots, headings, lines, bounds, sizes]);
  return useMemo(
    () =>
      Object.entries(sizes).map(([className, size]) => {
        const reserved = [
          ...headings.map((heading) => headingBox(heading.text, heading, 1.2 * size)),
          ...lines.flatMap(({ from, to }) => lineBoxes(from, to)),
        ];
        const withHalos = dots.map((dot) => ({ ...dot, radius: dot.radius + 4 }));
        return { className, placed: placeLabels(withHalos, bounds, reserved, size) };
      }),
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- the arguments are new on every render, but rarely differ
    [key],
  );
}

/** A label points away from the middle. Bridges run sideways, so those of their ends go up or down. */
const labelSideOf = ({ x, y }: MapPoint, hasSideLines: boolean): LabelSide =>
  hasSideLines ? (y < -1 ? 'above' : 'below') : x >= -1 ? 'right' : 'left';

function membersOn(
  neighbour: Neighbour,
  circle: MapCircle,
): {
  peer: string;
  identity: string;
  peers: readonly string[];
  position: MapPoint;
  status: PeerStatus;
}[] {
  const machines = machinesOf(neighbour.members);
  const rings = neighbourPositionsOf(machines.length, circle.radius);
  return machines.map(({ member, peers }, i) => ({
    peer: member.peer,
    identity: member.identity,
    peers,
    position: { x: circle.x + rings[i]!.x, y: circle.y + rings[i]!.y },
    status: remotePeerStatus(neighbour, neighbour.members.indexOf(member)),
  }));
}

interface NodeProps {
  readonly node: MapNode;
  readonly labels: readonly { readonly className: string; readonly label: MapLabel | null }[];
  readonly chosen: boolean;
  readonly onSelect: () => void;
}

function Node({ node: { dot, title, status }, labels, chosen, onSelect }: NodeProps) {
  const pick = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    onSelect();
  };
  return (
    <g
      className={`node ${status.tone}`}
      transform={`translate(${dot.x.toFixed(1)} ${dot.y.toFixed(1)})`}
      role="button"
      tabIndex={0}
      aria-pressed={chosen}
      aria-label={`${title}, ${status.word}`}
      onClick={onSelect}
      onKeyDown={pick}
    >
      <title>{`${title}, ${status.word}`}</title>
      <circle className="node-halo" r={dot.radius + 6} />
      <Dot shape={status.shape} size={dot.radius} />
      {labels.map(({ className, label }) =>
        label === null ? null : (
          <text
            key={className}
            className={className}
            x={label.x - dot.x}
            y={label.y - dot.y}
            dominantBaseline="central"
            textAnchor={label.anchor}
          >
            {label.text}
          </text>
        ),
      )}
    </g>
  );
}

/** Distinguishable without colour: full, half, hollow, or hollow with a question mark. */
function Dot({ shape, size }: { shape: StatusShape; size: number }) {
  switch (shape) {
    case 'full':
      return <circle className="node-dot" r={size} />;
    case 'half':
      return (
        <>
          <circle className="node-ring" r={size - 1} />
          <path className="node-dot" d={`M ${-size} 0 A ${size} ${size} 0 0 0 ${size} 0 Z`} />
        </>
      );
    case 'hollow':
      return <circle className="node-ring" r={size - 1} />;
    case 'doubt':
      return (
        <>
          <circle className="node-ring doubt" r={size - 1} />
          <text
            className="node-mark"
            y={size * 0.45}
            style={{ fontSize: size * 1.3 }}
            textAnchor="middle"
          >
            ?
          </text>
        </>
      );
  }
}

export const MapLegend = () => (
  <ul className="map-legend" aria-label="Legend">
    {legendEntries.map(([shape, tone, label]) => (
      <li key={shape}>
        <svg viewBox="-10 -10 20 20" width="16" height="16" aria-hidden="true">
          <g className={`node ${tone}`}>
            <Dot shape={shape} size={8} />
          </g>
        </svg>
        {label}
      </li>
    ))}
    <li>
      <svg viewBox="0 0 24 10" width="24" height="10" aria-hidden="true">
        <line className="bridge-line" x1="0" y1="5" x2="24" y2="5" />
      </svg>
      link to another group
    </li>
  </ul>
);
