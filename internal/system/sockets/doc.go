// Package sockets is the only place that listens, dials, looks up hosts and reads this machine's addresses. A context
// can name another Machine, and so tests run whole networks in memory. The package does not know what is sent, or
// which addresses may be dialled. It stands on package net and the system's routing table.
package sockets
