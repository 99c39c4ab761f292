import { describe, expect, it } from 'vitest';
import { packTable } from '../../../../worker/codec/pack-table-pages.ts';
import type { TableOptions } from './options.ts';
import { TableError } from './parse-grid.ts';
import type { Table } from './read-table.ts';
import { readText } from '../testing/read-text.ts';

const latin = (text: string) => Buffer.from(text, 'latin1');
const lines = (...rows: string[]) => rows.join('\n');
const notesOf = (table: Table) =>
  table.questions.flatMap(({ message, answered }) => (answered ? [] : [message]));
const rowsOf = (source: Uint8Array | string, options?: TableOptions) => {
  const table = readText(source, options);
  expect(notesOf(table)).toEqual([]);
  return table.rows;
};

describe('one table in many formats', () => {
  const header = ['id', 'name', 'beta', 'count', 'day', 'note'];
  const body = [
    ['001', 'Zoë', '0.25', '1200', '2024-03-05', 'a, b; c'],
    ['002', 'Anna', '', '900', '2024-03-06', 'says "no"'],
    ['003', 'José', '12.75', '1235000', '1-2', 'two\nlines'],
  ];
  const rows = [
    { id: '001', name: 'Zoë', beta: 0.25, count: 1200, day: '2024-03-05', note: 'a, b; c' },
    { id: '002', name: 'Anna', beta: null, count: 900, day: '2024-03-06', note: 'says "no"' },
    { id: '003', name: 'José', beta: 12.75, count: 1_235_000, day: '1-2', note: 'two\nlines' },
  ];
  const quoted = (cell: string) => `"${cell.replaceAll('"', '""')}"`;
  const save = (
    all: readonly (readonly string[])[],
    separator = ',',
    quotes = (cell: string) => /[",;|\t\n]/.test(cell),
  ) =>
    `${all.map((row) => row.map((cell) => (quotes(cell) ? quoted(cell) : cell)).join(separator)).join('\n')}\n`;
  const plain = [header, ...body];
  const text = save(plain);
  const withNumbers = (write: (cell: string) => string) => [
    header,
    ...body.map((row) => row.map((cell, i) => (i === 2 || i === 3 ? write(cell) : cell))),
  ];
  const grouped = (cell: string, thousands: string, decimal: string) =>
    cell
      .replace('.', decimal)
      .replace(/^\d{4,}/, (whole) => whole.replaceAll(/\B(?=(?:\d{3})+$)/g, thousands));
  const empty = header.map(() => '');
  const with_ = (...cells: string[]) => header.map((_, i) => cells[i] ?? '');

  const variants: Record<string, string | Uint8Array> = {
    'as it is': text,
    'as bytes': Buffer.from(text),
    'with a byte-order mark': `\uFEFF${text}`,
    'in UTF-16': Buffer.from(`\uFEFF${text}`, 'utf16le'),
    'with Windows line ends': text.replaceAll('\n', '\r\n'),
    'with the line ends of old Macs': text.replaceAll('\n', '\r'),
    'with two kinds of line end': text.replace('\n', '\r\n'),
    'without a last line end': text.slice(0, -1),
    'with semicolons': save(plain, ';'),
    'with tabs': save(plain, '\t'),
    'with bars': save(plain, '|'),
    'with everything in quotes': save(plain, ',', () => true),
    'with a space after each separator': save(plain, ', '),
    'with spaces around the cells': save(plain.map((row) => row.map((cell) => ` ${cell} `))),
    'with the separator in its first line': `sep=;\n${save(plain, ';')}`,
    'with a separator at the end of each row': save(plain.map((row) => [...row, ''])),
    'with decimal commas': save(
      withNumbers((cell) => cell.replace('.', ',')),
      ';',
    ),
    'with thousands in commas': save(withNumbers((cell) => grouped(cell, ',', '.'))),
    'with thousands in points': save(
      withNumbers((cell) => grouped(cell, '.', ',')),
      ';',
    ),
    'with thousands in narrow spaces': save(
      withNumbers((cell) => grouped(cell, '\u202f', ',')),
      '\t',
    ),
    'with full-width digits': save(
      withNumbers((cell) =>
        cell.replaceAll(/[.\d]/g, (digit) => String.fromCharCode(digit.charCodeAt(0) + 0xfee0)),
      ),
    ),
    'with exponents': save(
      withNumbers((cell) => (cell === '' ? '' : Number(cell).toExponential())),
    ),
    'with a word for what is missing': save(withNumbers((cell) => cell || 'NA')),
    'with a title and an empty row above': save([with_('Survey of May'), empty, ...plain]),
    'with what the program says of itself above': `# Exported: 2024-05-01\n# By: somebody\n${text}`,
    'with groups of columns above': save([with_('Who', '', 'Values'), ...plain]),
    'with empty rows': save([
      header,
      body[0]!,
      empty,
      body[1]!,
      with_(' '),
      body[2]!,
      empty,
      empty,
    ]),
    'with a total': save([...plain, with_('Total', '', '13.00', '1237100')]),
    'put together from two that have the same names': save([
      header,
      body[0]!,
      header,
      ...body.slice(1),
    ]),
    'pasted with the fence around it': `\`\`\`csv\n${text}\`\`\``,
  };
  it.each(Object.entries(variants))('%s gives the same rows', (_, source) => {
    expect(rowsOf(source)).toEqual(rows);
  });

  it('is reproduced by its resolved options', () => {
    for (const source of Object.values(variants)) {
      const { taken } = readText(source);
      expect(readText(source, taken)).toMatchObject({ rows, taken });
    }
  });

  it('reads the characters of Windows-1252 that Latin-1 lacks', () => {
    expect(readText(latin('name,price\nZo\xeb\x92s,5 \x80\n')).rows).toEqual([
      { name: 'Zoë’s', price: '5 €' },
    ]);
  });

  it('offers each plausible code page', () => {
    const { questions, rows: read } = readText(latin(text));
    expect(questions).toMatchObject([
      {
        option: 'encoding',
        choices: [{ value: 'windows-1252', words: 'Zoë, José' }, { value: 'macintosh' }, {}],
      },
    ]);
    expect(read).toEqual(rows);
    expect(rowsOf(latin(text), { encoding: 'windows-1252' })).toEqual(rows);
    const mac = latin(text.replace('ë', '\x91').replace('é', '\x8e'));
    expect(readText(mac).questions[0]!.choices).toContainEqual({
      value: 'macintosh',
      words: 'Zoë, José',
    });
    expect(rowsOf(mac, { encoding: 'macintosh' })).toEqual(rows);
  });
});

describe('column types and names', () => {
  it.each([
    ['numbers with gaps', ['1', '', '2.5'], [1, null, 2.5]],
    ['leading zeros', ['07', '8'], ['07', '8']],
    ['ids that no number can hold', ['1234567890123456', '1'], ['1234567890123456', '1']],
    ['telephone numbers', ['+491761234567'], ['+491761234567']],
    ['numbers and a word', ['1', 'about 2'], ['1', 'about 2']],
    [
      'signs and exponents',
      ['-1', '+2', '−3', '4e-2', '.5', 'Inf'],
      [-1, 2, -3, 0.04, 0.5, Infinity],
    ],
    ['percentages, times and versions', ['5%', '12:30', '1.2.3'], ['5%', '12:30', '1.2.3']],
    ['nothing', ['', 'NA'], [null, 'NA']],
  ])('infers the values of a column of %s', (_, cells, values) => {
    expect(rowsOf(lines('name,x', ...cells.map((cell) => `a,${cell}`))).map(({ x }) => x)).toEqual(
      values,
    );
  });

  it('names the cell that makes a column text, and accepts a declared type', () => {
    const text = lines('id,x', '01,1', '02,2', '03,x');
    expect(readText(text).notes).toEqual([
      'Column "id" is read as text: "01" in row 2 has a leading zero.',
      'Column "x" is read as text: "x" in row 4 is not a number.',
    ]);
    expect(() => readText(text, { types: { x: 'number' } })).toThrow(
      'In column "x", "x" in row 4 is not a number.',
    );
    expect(rowsOf(text, { types: { id: 'number' } })[0]).toEqual({ id: 1, x: '1' });
    expect(rowsOf('a,b\n1,2', { types: { b: 'text' } })).toEqual([{ a: 1, b: '2' }]);
  });

  it('gives each column a unique name that is a valid object key', () => {
    expect(
      readText(lines('x,,x,x_2,__proto__', '1,2,3,4,5')).columns.map(({ name }) => name),
    ).toEqual(['x', 'column_2', 'x_3', 'x_2', '__proto___2']);
    expect(Object.keys(rowsOf(lines('"","mpg"', '"Mazda",21'))[0]!)).toEqual(['column_1', 'mpg']);
  });
});

describe('ambiguities become questions:', () => {
  it('a comma as thousands separator or decimal sign, unless other numbers decide', () => {
    const text = lines('id;x', 'a;1,234', 'b;5,678');
    expect(readText(text).questions).toEqual([
      {
        option: 'decimal',
        answered: false,
        message: 'Row 3 has "5,678" in the column "x". Which is the decimal sign?',
        choices: [
          { value: '.', words: 'A point: "5,678" is 5678' },
          { value: ',', words: 'A comma: "5,678" is 5.678' },
        ],
      },
    ]);
    expect(rowsOf(text, { decimal: '.' })[0]!['x']).toBe(1234);
    expect(rowsOf(text, { decimal: ',' })[0]!['x']).toBe(1.234);
    expect(rowsOf(`${text}\nc;0,5`)[0]!['x']).toBe(1.234);
    // In a comma-separated file, a point is not a thousands separator.
    expect(rowsOf(lines('id,x', 'a,1.234'))[0]!['x']).toBe(1.234);
  });

  it('an error names the option to set if no user can answer', async () => {
    expect(await packTable(lines('id;x', 'a;1,234'), {}, 1_000, 1_000)).toHaveProperty(
      'message',
      expect.stringContaining(
        'Row 2 has "1,234" in the column "x". Which is the decimal sign? Say so with decimal: "." (A point: "1,234" is 1234) or decimal: "," (',
      ),
    );
  });

  it('a comma in one column and a point in another', () => {
    expect(notesOf(readText(lines('x;y', '1,5;2.5')))).toEqual([
      'Row 2 has "2.5" in the column "y", row 2 has "1,5" in "x". Which is the decimal sign?',
    ]);
  });

  it('numeric column names, except years', () => {
    const text = lines('0.1,5', '0.2,6');
    expect(readText(text).questions).toMatchObject([
      { option: 'header', choices: [{ value: 0 }, { value: 1, words: 'Row 1: 0.1, 5' }] },
    ]);
    expect(rowsOf(text, { header: 0 })).toEqual([
      { column_1: 0.1, column_2: 5 },
      { column_1: 0.2, column_2: 6 },
    ]);
    expect(
      readText(lines('country,2020,2021', 'Chad,5,6')).columns.map(({ name }) => name),
    ).toEqual(['country', '2020', '2021']);
    expect(rowsOf(lines('country,2020,2021', 'Chad,5,6'))).toEqual([
      { country: 'Chad', 2020: 5, 2021: 6 },
    ]);
  });

  it('a footnote or total that may be data', () => {
    const text = lines('id,x,y', 'a,1,2', 'b,3,4', 'Total,5,5', 'Source: a book,,');
    const { questions, taken } = readText(text);
    expect(questions).toMatchObject([
      { option: 'skip', choices: [{ value: [] }, { value: [4, 5] }] },
    ]);
    expect(taken.skip).toEqual([]);
    expect(rowsOf(text, { skip: [5] })).toHaveLength(3);
  });
});

describe('no row is dropped on a guess:', () => {
  it.each<[string, string, unknown[]]>([
    ['a word above numbers', 'x\nNone\n5\n10', ['None', '5', '10']],
    [
      'a last row named "sum"',
      'x,seed,size\nmean,0,64\nmax,0,64\nsum,0,64',
      ['mean', 'max', 'sum'],
    ],
    ['signs', 'x,drug\n+,+\n-,+\n-,-\nhalf,+', ['+', '-', '-', 'half']],
    ['signs between bars', 'x|drug\n-|-\n+|-', ['-', '+']],
    ['signs in Markdown', '| x | drug |\n|:-|-|\n| - | - |\n| + | - |', ['-', '+']],
    ['operators', 'x\n+\n==\n_\n:', ['+', '==', '_', ':']],
    ['a missing value in the only column', 'x\n1\n""\n2', [1, null, 2]],
    ['one column with bars', 'x\nsp|P1|A\nsp|P2|B', ['sp|P1|A', 'sp|P2|B']],
    ['one column with one bar', 'x\ngi|1\ngi|2', ['gi|1', 'gi|2']],
    ['one column with a stray comma', 'x\nAnn\nSmith, Bob\nEve', ['Ann', 'Smith, Bob', 'Eve']],
    ['output of MySQL', '+---+---+\n| x | y |\n+---+---+\n| 1 | 2 |\n| 3 | 4 |\n+---+---+', [1, 3]],
  ])('%s', (_, text, values) => {
    expect(rowsOf(text).map(({ x }) => x)).toEqual(values);
  });

  it.each([
    ['units', 'id,mass\n,kg\na,1\nb,2', 2],
    ['units', 'depth,features\nNone,auto\n5,1\n10,2', 2],
    ['a total', 'company,n\nShell,10\nBP,20\nTotal,30', 4],
    ['a total', 'pooling,n\nmean,1\nmax,2\nsum,3', 4],
    ['a ruled line', 'a,b\n---,---\nATG,---\nATG,TTT', 2],
    ['a repeated header', 'from,to\na,b\nfrom,to\nc,d', 3],
  ])('what may be %s becomes a question', (what, text, row) => {
    expect(notesOf(readText(text))).toEqual([expect.stringContaining(`may be ${what}.`)]);
    expect(rowsOf(text, { skip: [] })).toHaveLength(3);
    expect(readText(text, { skip: [row] }).lines).toEqual([2, 3, 4].filter((line) => line !== row));
  });

  it('a single column of decimal commas becomes a question', () => {
    expect(notesOf(readText('dose\n0,5\n1,5'))).toEqual(['Is "dose" the name of the only column?']);
    expect(rowsOf('dose\n0,5\n1,5', { separator: 'none' })).toEqual([{ dose: 0.5 }, { dose: 1.5 }]);
  });

  it('every row that is left out is reported', () => {
    expect(readText('Survey\n\nid,n\n1,5\n,\nid,n\n2,6\nTotal,11\n').notes).toEqual([
      'Left out row 1: above the header ("Survey").',
      'Left out row 6: repeated header.',
      'Left out row 5: empty (skip "none" keeps such rows).',
      'Left out row 8 ("Total, 11"): it is the sum of the rows above.',
    ]);
  });
});

describe('stray quotes', () => {
  it.each([
    ['a TSV', 'id\tx\n1\tplain\n2\t"never closed\n3\tplain\n4\ta pipe of 5"'],
    ['the first row', 'id,x\n1,"never closed\n2,plain\n3,plain\n4,a pipe of 5"'],
    ['two columns', 'id,w,x\n1,a,b\n2,"never closed,b\n3,a,b\n4,a,a pipe of 5"'],
    ['ditto marks', 'id,x\n1,plain\n2,"\n3,"\n4,a pipe of 5"'],
    ['the only column', 'x\nplain\n"never closed\nplain\na pipe of 5"'],
  ])('that swallow rows of %s become a question', (_, text) => {
    expect(readText(text).questions[0]).toMatchObject({ option: 'quote', answered: false });
    const rows = rowsOf(text, { quote: 'none' });
    expect([rows.length, rows.at(-1)!['x']]).toEqual([4, 'a pipe of 5"']);
  });

  it.each([
    ['id\tx\n1\t"big" bolt\n2\tnut', ['"big" bolt', 'nut']],
    ['id\tx\n1\t"big" or "small"\n2\t"two\nlines"', ['"big" or "small"', 'two\nlines']],
    ['x,id\n"big" bolt,1\n"a, b",2', ['"big" bolt', 'a, b']],
    ['x\n"big" bolt\nnut', ['"big" bolt', 'nut']],
  ])('that a spreadsheet has copied as they are stay in their cell: %j', (text, cells) => {
    expect(rowsOf(text, { header: 1 }).map(({ x }) => x)).toEqual(cells);
  });

  it('that may enclose a separator are not guessed at', () => {
    expect(() => readText('x,y,z\n"5" pipe, long",3\na,b,4')).toThrow('text after its closing');
  });

  it('that are malformed can be read as text', () => {
    const text = 'id\tx\n1\t"Yes," she said\n2\t"No';
    expect(() => readText(text)).toThrow(
      expect.objectContaining({ question: expect.objectContaining({ option: 'quote' }) }),
    );
    expect(rowsOf(text, { quote: 'none' }).map(({ x }) => x)).toEqual(['"Yes," she said', '"No']);
  });

  it.each([
    ['id,x\n1,a\n2,"1 High Street\nLeeds, UK"', {}],
    ['w,x\na,"one\ntwo"\nb,"1 High Street\nLeeds, UK"', {}],
    ['w,x\na,b\nc,"1 High Street\nLeeds, UK"', { quote: 'double' }],
  ] as const)('are not suspected in a cell of several lines: %j', (text, options) => {
    expect(rowsOf(text, options)[1]!['x']).toBe('1 High Street\nLeeds, UK');
  });
});

describe('too few cells', () => {
  it.each([
    ['a,b,c\n1,2,3\n4,6\n7,8,9', 'Row 3 ("4, 6") has only 2 of 3 cells.'],
    ['a,b,c,\n1,2,3,\n4,6,\n7,8,9,', 'Row 3 ("4, 6") has only 3 of 4 cells.'],
    ['a,b,c\n1,2\n4,6\n7,8', 'Row 2 ("1, 2") has only 2 of 3 cells; likewise rows 3, 4.'],
  ])('in a row become a question: %j', (text, message) => {
    for (const options of [{}, { fill: false }])
      expect(notesOf(readText(text, options))).toEqual([expect.stringContaining(message)]);
    expect(rowsOf(text, { fill: true })[1]).toEqual({ a: 4, b: 6, c: null });
  });

  it('in the header become a question', () => {
    const text = 'a,b,c\nx,1,2,3,4';
    expect(notesOf(readText(text))).toEqual([expect.stringContaining('header has only 3')]);
    expect(rowsOf(text, { fill: true })).toEqual([
      { a: 'x', b: 1, c: 2, column_4: 3, column_5: 4 },
    ]);
  });

  it('do not matter in a row that is skipped', () => {
    expect(rowsOf('a,b,c\n1,2,3\n4,6\n7,8,9', { skip: [3] })).toHaveLength(2);
  });
});

describe('text arrives as it is written:', () => {
  it('accents are composed only in column names', () => {
    const decomposed = 'café'.normalize('NFD');
    expect(rowsOf(`${decomposed},n\n${decomposed},1\n"${decomposed}",2`)).toEqual([
      { café: decomposed, n: 1 },
      { café: decomposed, n: 2 },
    ]);
  });

  it.each([
    ['id,x\n1,bolt 5" long\n2,"nut, ""wing"" type"', 'nut, "wing" type', {}],
    ['id, x\n1, bolt\n2, "  indented "', '  indented ', {}],
    ['id x\n1 5"\n2 "two  spaces"', 'two  spaces', { separator: ' ' }],
  ] as const)('in quotes: %j', (text, cell, options) => {
    expect(rowsOf(text, options)[1]!['x']).toBe(cell);
  });

  it('with its spaces, unless the header shows that they are layout', () => {
    expect(rowsOf('id,x\n1, bolt \n2,nut')[0]!['x']).toBe(' bolt ');
    expect(rowsOf('id, x\n1, bolt \n2, nut')[0]!['x']).toBe('bolt');
  });
});

describe('lists, versions and addresses', () => {
  it.each([
    'a,b\n2.125,"1,2"\n1.250,"3,4"',
    'a,b\n2.125,"7,2"',
    'a\tb\n2.125\t7,2',
    'a|b\n2.125|17,12',
    'a;b\n2.125;7,2',
    'a;b\n2.125;x\n7,2;y',
    'a\tb\n2,125\t7.2',
    'a\tb\n2.125\t1,2\n1.250\t3,4',
    'a,b\n2.125,"1,2"\n1.250,"3"\n3.500,control',
    'a,b\nx,"1,2"\ny,"3,10"',
    'a,b\nv,"2,2"\nw,2\nx,3\ny,"2,4"\nz,0',
    '"a";"b"\n2,125;"1.2"\n1,375;"1.3"',
  ])('do not settle the decimal sign: %j', (text) => {
    expect(readText(text).questions).toMatchObject([{ option: 'decimal' }]);
  });

  it('are ignored in a column declared as text', () => {
    expect(rowsOf('a,b\n2.125,"1,2"', { types: { b: 'text' } })).toEqual([{ a: 2.125, b: '1,2' }]);
  });

  it.each([
    ['a\tb\n100,200\t1\n300,400,500\t2', '100,200'],
    ['a;b\n192.168.100.200;0,5\n10.100.100.101;1,5', '192.168.100.200'],
  ])('stay as written: %j', (source, text) => {
    expect(readText(source).cellsAt(2)[0]).toMatchObject({ value: text, text });
  });
});

it.each([
  ['a,b\nx,2\ny,3\nz,"2,5"', { a: 'z', b: 2.5 }, '"2,5" is read as 2.5'],
  ['a;b\nx;1,2', { a: 'x', b: 1.2 }, '"1,2" is read as 1.2'],
  ['a;b\nx;7,2', { a: 'x', b: 7.2 }, '"7,2" is read as 7.2'],
  ['# a,b\n1.0e+00,nan\n2.0e+00,3', { a: 2, b: 3 }, 'the first column is "a"'],
  ['a;b\n1.234;1,05', { a: 1234, b: 1.05 }, '"1.234" is read as 1234'],
  ['a,b\n"1,234",1.2', { a: 1234, b: 1.2 }, '"1,234" is read as 1234'],
  ['a\tb\n1\t12,50', { a: 1, b: 12.5 }, '"12,50" is read as 12.5'],
  ['a b\nx y', { 'a b': 'x y' }, 'set the separator to space'],
  ['a b\n1 New York 5', { 'a b': '1 New York 5' }, 'set the separator to space'],
  [' a | b\n---+---\n x | 1\n(1 row)', { a: 'x', b: 1 }, 'rows 2, 4: table markup'],
  ['| a | b |\n|---|--:|\n| x\\|y | 1 |', { a: 'x|y', b: 1 }, 'table markup'],
  ['a,a\n1,2', { a: 1, a_2: 2 }, 'renamed to "a_2"'],
  ['a,b\n"x",1\nNA,2', { a: 'NA', b: 2 }, 'not a missing value'],
])('%j is read with a note and no question', (text, last, note) => {
  expect(rowsOf(text).at(-1)).toEqual(last);
  expect(readText(text).notes).toEqual([expect.stringContaining(note)]);
});

it('a comment may be the header, or precede it', () => {
  expect(rowsOf('# a b\n1 2\n3 4\n', { separator: ' ' })[0]).toEqual({ a: 1, b: 2 });
  expect(rowsOf('# a\n1 2\n3 4\n', { separator: ' ' })[0]).toEqual({ '#': 1, a: 2 });
  expect(readText('# by x, v2\na,b\n1,2').questions).toMatchObject([
    { option: 'header', choices: [{ value: 2 }, { value: 1 }] },
  ]);
});

it('a number sign that belongs to a name stays', () => {
  for (const text of ['# of cells,b\n1,2', '# cells,b\n1,x', '"# a",b\n1,2', '#,b\n1,2'])
    expect(readText(text).columns[0]!.name).toMatch(/^#/);
  expect(rowsOf('# a,b\n1,2', { types: { '# a': 'number' } })).toEqual([{ '# a': 1, b: 2 }]);
});

it.each([
  ['a,b\n1,1\n,\n\n3,5\n,\n', [1, null, 3, null]],
  ['a\n1\n\n3\n', [1, null, 3]],
])('skip "none" keeps rows of missing values: %j', (text, values) => {
  const { rows, taken } = readText(text, { skip: 'none' });
  expect(rows.map(({ a }) => a)).toEqual(values);
  expect(rowsOf(text, taken)).toEqual(rows);
});

describe('row names from R', () => {
  it.each([
    ['write.table', '"ctrl" "treated"\n"TP53" 10 20\n"MYC" 30 NA\n'],
    ['write.table with tabs', 'ctrl\ttreated\nTP53\t10\t20\nMYC\t30\tNA\n'],
    ['write.table with commas', '"ctrl","treated"\n"TP53",10,20\n"MYC",30,\n'],
    ['write.csv', '"","ctrl","treated"\n"TP53",10,20\n"MYC",30,NA\n'],
  ])('%s', (_, text) => {
    expect(rowsOf(text)).toEqual([
      { column_1: 'TP53', ctrl: 10, treated: 20 },
      { column_1: 'MYC', ctrl: 30, treated: null },
    ]);
  });

  it.each(['"x"\n"a" "5\\" pipe"\n', '"x"\n"a"\t"5\\" pipe"\n', '"","x"\n"a","5"" pipe"\n'])(
    'beside one column of text: %j',
    (text) => {
      expect(rowsOf(text)).toEqual([{ column_1: 'a', x: '5" pipe' }]);
    },
  );
});

describe('ids stay distinct:', () => {
  it.each([
    ['id,n\n"1.10",1\n"1.1",2', ['1.10', '1.1'], 'is quoted'],
    ['"id","n"\n"1.10","1"\n"1.1","2"', ['1.10', '1.1'], 'would be the same number'],
    [
      'id\n9007199254740993\n9007199254740992',
      ['9007199254740993', '9007199254740992'],
      'more than 15 digits',
    ],
    ['id\n12E4567\n13E4567', ['12E4567', '13E4567'], 'is not a number'],
  ])('%j', (text, ids, cause) => {
    expect(readText(text)).toMatchObject({
      rows: ids.map((id) => ({ id })),
      notes: [expect.stringContaining(cause)],
    });
  });
});

it.each(['39.1 mm', '$-3.25', '5%', '(3.25)', '3.25-', '<0.01'])(
  'a column of cells like %j is reported as text',
  (cell) => {
    expect(readText(`x\n${cell}`).notes).toEqual([
      `Column "x" is read as text: "${cell}" in row 2 is not a number.`,
    ]);
  },
);

it('booleans are converted on request, and reported otherwise', () => {
  const types = { ok: 'boolean' } as const;
  expect(readText('ok\nTRUE\nFalse')).toMatchObject({
    rows: [{ ok: 'TRUE' }, { ok: 'False' }],
    notes: [expect.stringContaining('boolean')],
  });
  expect(rowsOf('ok\nTRUE\nno\n1\nF\nNA', { types }).map(({ ok }) => ok)).toEqual([
    true,
    false,
    true,
    false,
    null,
  ]);
  expect(() => readText('ok\nmaybe', { types })).toThrow('"maybe" in row 2 is not a boolean');
});

describe('unreadable tables', () => {
  it.each<[string, string | Uint8Array, string]>([
    ['an empty file', '', 'The table is empty.'],
    ['names alone', 'a,b\n', 'no data rows'],
    [
      'a quote that nothing ends',
      lines('a,b', '1,"2', '3,4'),
      'Line 2 has a quoted cell with no closing quote',
    ],
    [
      'a quote inside of a cell',
      lines('a,b', '1,2', '3,"5" pipe"'),
      'Line 3 has a quoted cell with text after',
    ],
    [
      'a comma without quotes',
      lines('a,b', 'x,1', 'Smith, Anna,2', 'y,3'),
      'Row 3 has 3 cells, but only 2 columns have names',
    ],
    ['a NUL byte', 'a,b\n1,\0', 'NUL'],
    [
      'one byte of a code page in UTF-8',
      Buffer.concat([Buffer.from('a,b\nZoë,é\n'), latin('José,1')]),
      'Line 3 is not valid UTF-8',
    ],
  ])('%s: the message names the cause', (_, source, message) => {
    const bytes = typeof source === 'string' ? Buffer.from(source) : source;
    expect(() => readText(bytes)).toThrow(TableError);
    expect(() => readText(bytes)).toThrow(message);
  });
});

describe('a first row of dates, times or booleans', () => {
  it.each(['2024-03-05\n2024-03-06T10:00:00', 'a,14:30\nb,9:15:02', 'a,TRUE\nb,FALSE'])(
    'is not taken for the header above more of them: %j',
    (text) => {
      expect(notesOf(readText(text))).toEqual([expect.stringContaining('looks like the data')]);
      expect(rowsOf(text, { header: 0 })).toHaveLength(2);
    },
  );

  it('names columns of other values', () => {
    expect(rowsOf('2024-03-05,true\n9:15,7')).toEqual([{ '2024-03-05': '9:15', true: 7 }]);
  });
});
