// Package networkcmd holds the command network: founding and joining a closed network, and its participants.
// It only parses and prints; package site has the steps.
package networkcmd
