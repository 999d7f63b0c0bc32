// Package servecmd has the commands serve, s3, ipfs token and ipfs service: the gateway's process, its secrets and its service.
// It parses and prints; gateway assembles the process.
// It also has container, the entry point of the image, which turns variables into command lines of this program.
package servecmd
