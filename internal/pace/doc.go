// Package pace compares transfers by their progress in bytes, and says when one is to be replaced or hangs. It does
// not know what is transferred, the protocol's deadlines, or whether a node shows signs of life: package straggler
// judges that. It stands on ident.
//
// The invariant: no transfer is given up for being slower than another, unless another node takes it over.
//
//   - meter: the progress of one transfer, which the protocol reports through the context.
//   - uploads: rows on their way to their holders.
//   - request: a time limit that waits for a busy connection.
//   - trips, limit: time limits that grow with the round trips of a slow line.
//   - speeds: which node would send some bytes soonest.
//   - rates: which holders outpace a read.
//   - trial: whether a further source would finish sooner.
//   - gather: any k of n rows, for repair.
//   - answers, arrivals: when a read is late.
package pace
