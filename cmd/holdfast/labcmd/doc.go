// Package labcmd has the commands demo and testnet.
package labcmd
