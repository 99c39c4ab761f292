// Inserts safepoint polls into a job's JavaScript, so that it cannot run for long without one. It
// only adds text, and no line moves, so hide-polls.ts can restore what the author wrote.
import { parse, type AnyNode, type Node, type Program } from 'acorn';
import { full } from 'acorn-walk';

/** The global function that instrumented code calls. It returns undefined. */
export const pollName = 'lull$poll';

const fuel = `${pollName}Fuel`;
const hasFuel = `(${fuel}=${fuel}-1|0)>=0`;
const iterationsPerPoll = 256;

export const insertedTexts = {
  block: `${pollName}();`,
  statement: ` if(${pollName}());else `,
  expression: `${pollName}()?0:`,
  // Strip mining: a call in a tight loop slows it severalfold, so an outer loop makes the call.
  forTest: `;){let ${fuel}=${iterationsPerPoll};for(;${hasFuel}&&(`,
  whileTest: `1){let ${fuel}=${iterationsPerPoll};while(${hasFuel}&&(`,
  testEnd: `/*${pollName}*/)`,
  loopEnd: `;if(${fuel}>=0)break;${pollName}()}`,
  doBody: `{let ${fuel}=${iterationsPerPoll};do`,
  doTest: `(/*${fuel}*/`,
  doTestEnd: `)&&${hasFuel}`,
  doEnd: `;if(${fuel}>=0)break;}while(!${pollName}());`,
} as const;

interface Insertion {
  readonly offset: number;
  readonly text: string;
}

/**
 * Returns the code unchanged if it uses the polls' names, or if it cannot be parsed, so that the
 * browser reports the error.
 */
export function insertPolls(code: string): string {
  if (code.includes(pollName)) return code;
  try {
    const insertions = insertionsIn(
      parse(code, { ecmaVersion: 'latest', sourceType: 'module', preserveParens: true }),
    );
    const pieces = insertions.map(
      ({ offset, text }, i) => text + code.slice(offset, insertions[i + 1]?.offset),
    );
    return code.slice(0, insertions[0]?.offset) + pieces.join('');
  } catch {
    return code;
  }
}

function insertionsIn(program: Program): Insertion[] {
  const insertions = new Map<Node, readonly Insertion[]>();
  // Children are visited first, so a node contains whatever was last seen at or after its start.
  const lastSeenAt = { call: -1, slowOrCapturing: -1 };
  const lastContinueAt = new Map<string, number>();
  let usesPollName = false;
  full(program, (node) => {
    // Escapes can spell a name that the source does not contain.
    usesPollName ||= node.type === 'Identifier' && node.name.startsWith(pollName);
    const hasCall = lastSeenAt.call >= node.start;
    const isSimple = lastSeenAt.slowOrCapturing < node.start;
    if (isLoop(node))
      insertions.set(node, (isSimple ? stripMine(node) : undefined) ?? pollAtStart(node));
    else if (isFunction(node) && (hasCall || !isSimple)) insertions.set(node, pollAtStart(node));
    if (node.type === 'ContinueStatement' && node.label)
      lastContinueAt.set(node.label.name, node.start);
    if (node.type === 'LabeledStatement') {
      const target = labelled(node);
      // After strip mining, the label would name the outer loop.
      if (isLoop(target) && (lastContinueAt.get(node.label.name) ?? -1) > node.start)
        insertions.set(target, pollAtStart(target));
    }
    // A built-in such as `sort` may call even the simplest function for seconds.
    if (node.type === 'CallExpression')
      for (const argument of node.arguments)
        if (isFunction(argument)) insertions.set(argument, pollAtStart(argument));

    if (node.type === 'CallExpression' && node.callee.type === 'Identifier')
      lastSeenAt.call = Math.max(lastSeenAt.call, node.start);
    else if (isLoop(node) || isFunction(node) || node.type === 'ClassBody' || mayBeSlow(node))
      lastSeenAt.slowOrCapturing = Math.max(lastSeenAt.slowOrCapturing, node.start);
  });
  if (usesPollName) return [];
  return [...insertions.values()].flat().toSorted((a, b) => a.offset - b.offset);
}

type Loop = Extract<AnyNode, { type: `${'For' | 'While' | 'DoWhile'}${string}` }>;
type FunctionNode = Extract<AnyNode, { type: `${string}Function${string}` }>;

const isLoop = (node: Node): node is Loop => /^(?:For|While|DoWhile)/.test(node.type);
const isFunction = (node: Node): node is FunctionNode => node.type.includes('Function');
const labelled = (node: AnyNode): AnyNode =>
  node.type === 'LabeledStatement' ? labelled(node.body) : node;

/** It may run a built-in, which polls nowhere, on a large value. */
function mayBeSlow(node: AnyNode): boolean {
  if (node.type !== 'CallExpression')
    return ['NewExpression', 'TaggedTemplateExpression', 'SpreadElement'].includes(node.type);
  const owner = node.callee.type === 'MemberExpression' ? node.callee.object : undefined;
  return owner?.type !== 'Identifier' || owner.name !== 'Math';
}

function pollAtStart(node: Loop | FunctionNode): Insertion[] {
  const { type, start } = node.body;
  if (type === 'BlockStatement') return [{ offset: start + 1, text: insertedTexts.block }];
  return [{ offset: start, text: insertedTexts[isLoop(node) ? 'statement' : 'expression'] }];
}

/** The loop must create no closure, because its iterations come to share their variables. */
function stripMine(loop: Loop): Insertion[] | undefined {
  if (!('test' in loop) || !loop.test) return undefined;
  if (loop.type === 'DoWhileStatement')
    return [
      { offset: loop.start + 'do'.length, text: insertedTexts.doBody },
      { offset: loop.test.start, text: insertedTexts.doTest },
      { offset: loop.test.end, text: insertedTexts.doTestEnd },
      { offset: loop.end, text: insertedTexts.doEnd },
    ];
  const text = insertedTexts[loop.type === 'ForStatement' ? 'forTest' : 'whileTest'];
  return [
    { offset: loop.test.start, text },
    { offset: loop.test.end, text: insertedTexts.testEnd },
    { offset: loop.end, text: insertedTexts.loopEnd },
  ];
}
