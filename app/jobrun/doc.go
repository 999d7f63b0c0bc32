// Package jobrun runs the jobs of holdfast.toml, and the hourly check that follows them. It knows the order of a run:
// the wait for the vault, the hooks, the backup and the keep rules, the record and its alarms, the news, the off-site
// copies, and the freeing of a disk that a hook unmounts. It prints nothing and knows no flags or exit codes: it emits
// events, and leaves the work of other commands to its Commands. It stands on vault/jobs, health and node/ownstore.
package jobrun
