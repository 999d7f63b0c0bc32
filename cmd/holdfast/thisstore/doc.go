// Package thisstore is what commands share about this machine's own store: the flag --store, starting its nodes on
// demand, its service, and its errors. The rules are in node/ownstore.
package thisstore
