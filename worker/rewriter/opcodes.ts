// The numbers of the WebAssembly binary format that the rewriters name.

export const section = {
  ...{ custom: 0, type: 1, import: 2, function: 3, table: 4, memory: 5, global: 6 },
  ...{ export: 7, start: 8, element: 9, code: 10, data: 11, dataCount: 12, tag: 13 },
} as const;

/** A prefixed opcode is the prefix followed by its number. */
export const op = {
  ...{ unreachable: 0x00, nop: 0x01, block: 0x02, loop: 0x03, if: 0x04, else: 0x05, end: 0x0b },
  ...{ try: 0x06, catch: 0x07, catchAll: 0x19, delegate: 0x18, tryTable: 0x1f },
  ...{ throw: 0x08, rethrow: 0x09, throwRef: 0x0a },
  ...{ br: 0x0c, brIf: 0x0d, brTable: 0x0e, return: 0x0f, brOnNull: 0xd5, brOnNonNull: 0xd6 },
  ...{ call: 0x10, callIndirect: 0x11, callRef: 0x14 },
  ...{ returnCall: 0x12, returnCallIndirect: 0x13, returnCallRef: 0x15 },
  ...{ drop: 0x1a, select: 0x1b, selectTyped: 0x1c },
  ...{ localGet: 0x20, localSet: 0x21, localTee: 0x22, globalGet: 0x23, globalSet: 0x24 },
  ...{ tableGet: 0x25, tableSet: 0x26, memorySize: 0x3f, memoryGrow: 0x40 },
  ...{ i32Const: 0x41, i64Const: 0x42, f32Const: 0x43, f64Const: 0x44 },
  ...{ i32IsZero: 0x45, i32Eq: 0x46, i32LessSigned: 0x48, f32Equal: 0x5b, f64Equal: 0x61 },
  ...{ i32Add: 0x6a, i32Sub: 0x6b, i32ShiftRightUnsigned: 0x76 },
  ...{ refNull: 0xd0, refIsNull: 0xd1, refFunc: 0xd2, refEq: 0xd3, refAsNonNull: 0xd4 },
  ...{ structNew: 0xfb00, structNewDefault: 0xfb01 },
  ...{ memoryInit: 0xfc08, memoryCopy: 0xfc0a, memoryFill: 0xfc0b },
  ...{ tableInit: 0xfc0c, tableCopy: 0xfc0e, tableGrow: 0xfc0f, tableFill: 0xfc11 },
  ...{ notify: 0xfe00, wait32: 0xfe01, wait64: 0xfe02, fence: 0xfe03 },
} as const;

/** The type of a block without parameters or results. */
export const emptyBlockType = 0x40;
