// Wine 8 lacks the socket options for TCP keep-alive, so a connection that asks for it would fail.
const { Socket } = require('node:net');

Socket.prototype.setKeepAlive = function () {
  return this;
};
