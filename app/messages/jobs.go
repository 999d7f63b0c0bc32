package messages

// ConfigChange is printed by config change when it is done, or at the end of a dry run.
type ConfigChange struct {
	Job      string   `json:"job"`
	File     string   `json:"file"`                 // the configuration file
	Excluded []string `json:"excluded"`             // holdfast's own folders in the new paths, which are left out
	Untold   []string `json:"untold"`               // earlier routes that have not accepted the announcement
	Due      *Time    `json:"due,omitzero"`         // the next run, after --schedule
	Expiring int      `json:"expiring"`             // snapshots that the new rules let expire, after --keep
	Oldest   *Time    `json:"oldest_kept,omitzero"` // the oldest snapshot that they keep
	DryRun   bool     `json:"dry_run"`
}

// MessageType implements Message.
func (ConfigChange) MessageType() string { return "config_change" }
