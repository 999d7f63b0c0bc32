// Package servecmd has the commands serve and s3: the gateway's process, its access keys and its service.
// It parses and prints; internal/gateway assembles the process.
package servecmd
