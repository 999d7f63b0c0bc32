// Package thisnode finds this machine's node, starts it as a service, and prints its diagnosis.
package thisnode
