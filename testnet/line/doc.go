// Package line emulates a client's line to servers on loopback, in user space and without
// privileges. It limits rates, delays bytes, counts bytes and round trips, and lets a server hang.
// It carries streams and knows no protocol, so it has no loss, no slow start and no packet headers.
package line
