// Package jobrun runs the jobs of holdfast.toml, and the hourly check that follows them. It knows the order of a run:
// the wait for the vault, the hooks, the backup and the keep rules, the record and its alarms, the news, the off-site
// copies, and the freeing of a disk that a hook unmounts. It prints nothing and knows no flags or exit codes: it emits
// events, and is given the steps that print as a command does. It stands on vault/jobs, app/logship, health and node/ownstore.
package jobrun
