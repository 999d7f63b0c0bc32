// Package handover holds the last backups that a move or a recovery hands on to a machine, and the rule of which one a
// first backup continues. It knows their paths and sizes, and neither opens a snapshot nor judges a loss. It stands on
// one state file beside the vault's profile.
package handover
