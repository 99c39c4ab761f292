// Finds recursive functions. Like loops, they can run indefinitely and so need a poll.

/**
 * @param calls for each function, what it may call
 * @returns the functions on a cycle, by an iterative form of Tarjan's strongly connected components
 */
export function recursiveFunctions(calls: readonly (readonly number[])[]): Set<number> {
  const found = new Set<number>();
  const order: number[] = [];
  const lowest: number[] = [];
  const open: number[] = [];
  const isOpen: boolean[] = [];
  const path: { at: number; next: number }[] = [];
  let count = 0;
  const enter = (at: number) => {
    order[at] = lowest[at] = count++;
    open.push(at);
    isOpen[at] = true;
    path.push({ at, next: 0 });
  };
  for (let root = 0; root < calls.length; root++) {
    if (order[root] !== undefined) continue;
    enter(root);
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const { at } = top;
      const called = calls[at]![top.next++];
      if (called !== undefined) {
        if (order[called] === undefined) enter(called);
        else if (isOpen[called] === true) lowest[at] = Math.min(lowest[at]!, order[called]);
        continue;
      }
      path.pop();
      const caller = path.at(-1)?.at;
      if (caller !== undefined) lowest[caller] = Math.min(lowest[caller]!, lowest[at]!);
      if (lowest[at] !== order[at]) continue;
      const component = open.splice(open.lastIndexOf(at));
      for (const one of component) isOpen[one] = false;
      if (component.length > 1 || calls[at]!.includes(at))
        for (const one of component) found.add(one);
    }
  }
  return found;
}
