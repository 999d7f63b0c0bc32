// Package local keeps what one machine stores about its vaults: profiles with their keys, the writer's
// lock, pending join requests, the recovery kit and small cache files. It never uses the network.
//
// Recorded has the requests and changes of the rules that the commands on this machine have made. A signature cannot
// tell that, since a thief may have the kit or a copy of this machine's key.
package local
