// A write to a pipe succeeds as soon as the system has buffered it, and `head` even reads what it
// then discards. Only a reader that empties the pipe and waits for its end wants all of the output.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Node has neither poll(2) nor ioctl(2), but macOS and most Linux systems have Perl. The reader gets
 * a second to catch up, and then a tenth to exit. 0x541B is Linux's FIONREAD, and 0x5411 its
 * SIOCOUTQ, for the sockets that some programs use as pipes.
 */
const probe = `
  open(my $pipe, '>&=', 3) or exit 1;
  sub unread {
    return -s $pipe if $^O ne 'linux';
    my $bytes = pack('i', 0);
    ioctl($pipe, (-S $pipe) ? 0x5411 : 0x541B, $bytes) or exit 1;
    return unpack('i', $bytes);
  }
  for (my $tries = 0; unread(); $tries++) {
    exit 1 if $tries == 100;
    select(undef, undef, undef, 0.01);
  }
  vec(my $closed = '', 3, 1) = 1;
  exit(select($closed, undef, undef, 0.1) == 0 ? 0 : 1);
`;

/** False if that cannot be known. */
export async function awaitsEndOfPipe(fd: number): Promise<boolean> {
  try {
    const perl = spawn('/usr/bin/perl', ['-e', probe], {
      env: {},
      stdio: ['ignore', 'ignore', 'ignore', fd],
    });
    return (await once(perl, 'exit'))[0] === 0;
  } catch {
    return false;
  }
}
