// Package local keeps what one machine stores about its vaults: profiles with their keys, the writer's
// lock, pending join requests, the recovery kit and small cache files. It never uses the network.
package local
