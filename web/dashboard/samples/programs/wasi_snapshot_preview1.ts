// What the programs here import. AssemblyScript takes the name of this file for the name of the
// module; WASI's own names are its functions'.

export declare function args_sizes_get(count: usize, bytes: usize): i32;
export declare function args_get(pointers: usize, text: usize): i32;
export declare function path_open(
  folder: i32,
  lookup: i32,
  path: usize,
  pathBytes: usize,
  how: i32,
  rights: i64,
  inherited: i64,
  flags: i32,
  opened: usize,
): i32;
export declare function fd_read(file: i32, buffers: usize, count: usize, read: usize): i32;
export declare function fd_write(file: i32, buffers: usize, count: usize, written: usize): i32;
export declare function proc_exit(code: i32): void;
