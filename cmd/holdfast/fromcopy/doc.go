// Package fromcopy has the flags and the messages of the commands that read an off-site copy: recover, drill and the
// move into a new vault. Which versions count is the rule of recovery/download, on which it stands.
// It also tells a gateway whether its destination holds an earlier vault.
package fromcopy
