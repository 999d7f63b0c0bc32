// Package friend is the machine of a friend who keeps copies for others: its spaces and their lines, the service that
// answers their owners, what needs the friend, and what only the friend may do. It can read no backup, and prints nothing.
// It stands on keptstore for the files, and on friendrpc for the protocol.
package friend
