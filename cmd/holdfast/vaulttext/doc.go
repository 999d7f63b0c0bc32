// Package vaulttext words what several commands say about a vault: its claimed settings, and the limits of its devices.
package vaulttext
