// Loaded into every Node under Wine, for two things that Windows has and Wine 8 lacks.
const { Socket } = require('node:net');

// The socket options for TCP keep-alive: a connection that asks for them would fail.
Socket.prototype.setKeepAlive = function () {
  return this;
};

// Committing pages of a mapped file. LMDB does without that if it maps its file in chunks.
const remapChunks = 0x4000000;
const dlopen = process.dlopen.bind(process);
process.dlopen = (module, ...rest) => {
  dlopen(module, ...rest);
  const { Env } = module.exports;
  if (Env === undefined) return;
  module.exports.Env = class extends Env {
    open(options, flags, ...others) {
      return super.open(options, flags | remapChunks, ...others);
    }
  };
};
