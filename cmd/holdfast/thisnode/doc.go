// Package thisnode finds this machine's node, rebuilds it, starts it as a service, and prints its diagnosis.
package thisnode
