// Splits valid JSON into the source texts of its top-level members, which JSON.parse does not keep.

/** The elements of an array, or the keys and values of an object in turn. */
export function jsonMembers(json: string): string[] {
  const members: string[] = [];
  let depth = 0;
  let start = 0;
  let inString = false;
  for (let at = 0; at < json.length; at++) {
    const char = json[at]!;
    if (char === '"') inString = !inString;
    else if (inString) at += Number(char === '\\');
    else if ('[{'.includes(char)) start = depth++ === 0 ? at + 1 : start;
    else if (']}'.includes(char) ? --depth === 0 : depth === 1 && ',:'.includes(char)) {
      members.push(json.slice(start, at).trim());
      start = at + 1;
    }
  }
  return members.filter((member) => member !== '');
}

export function jsonField(object: string, name: string): string | undefined {
  const members = jsonMembers(object);
  const at = members.findLastIndex((member, i) => i % 2 === 0 && JSON.parse(member) === name);
  return at < 0 ? undefined : members[at + 1];
}
