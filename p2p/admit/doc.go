// Package admit shares a host's connections, streams and memory among the subnets that ask for them, and
// turns away what is too much. It does not know certificates or what a stream carries: keys cost nothing,
// so it judges by address. It stands on the resource manager of go-libp2p.
package admit
