// Package vaultcmd has the command vault.
package vaultcmd
