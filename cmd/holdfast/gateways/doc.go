// Package gateways lets a command work on a vault's buckets, through the gateway that runs on this machine or
// in its own process, and says what to do about a gateway's refusals. It stands on gateway.
package gateways
