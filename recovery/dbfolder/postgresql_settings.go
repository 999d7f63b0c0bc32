package dbfolder

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"strconv"

	"holdfast/internal/lazy"
)

// recoverySettings come last in the last file that the server reads, so they replace the original's.
// The log ends at the chosen second, so the recovery needs no target. A target in time would leave a database invalid
// that was dropped just after it.
const recoverySettings = `
# holdfast has added these for the restore. ALTER SYSTEM RESET removes each once the server runs.
restore_command = 'false'
recovery_target = ''
recovery_target_lsn = ''
recovery_target_name = ''
recovery_target_time = ''
recovery_target_xid = ''
recovery_target_timeline = 'current'
recovery_min_apply_delay = 0
recovery_end_command = ''
archive_cleanup_command = ''
hot_standby = off
archive_mode = off
synchronous_standby_names = ''
`

const minimalAccess = `# holdfast has written this file, since the base has none.
local all all peer
local replication all peer
host all all 127.0.0.1/32 scram-sha-256
host all all ::1/128 scram-sha-256
`

// places are the settings that would lead the restored server to the files of the original.
var places = lazy.Regexp(`(?mi)^[ \t]*(data_directory|hba_file|ident_file|external_pid_file)\b`)

// writeSettings prepares the recovery, and reports whether the base lacks its main settings, as on Debian.
func writeSettings(root *os.Root) (isMinimal bool, _ error) {
	control, err := readSmall(root, controlName)
	if err != nil {
		return false, err
	}
	for _, file := range []struct{ name, ifAbsent, added string }{
		{"postgresql.conf", "# holdfast has written this file, since the base has none.\n" + limitsIn(control), ""},
		{"pg_hba.conf", minimalAccess, ""},
		{"pg_ident.conf", "", ""},
		{"postgresql.auto.conf", "", recoverySettings},
		{"recovery.signal", "", ""},
	} {
		text, err := readSmall(root, file.name)
		if err != nil {
			return false, err
		}
		if text == nil {
			text = []byte(file.ifAbsent)
			isMinimal = isMinimal || file.ifAbsent != ""
		}
		text = places().ReplaceAll(text, []byte("# $1"))
		if err := root.WriteFile(file.name, append(text, file.added...), 0o600); err != nil {
			return false, err
		}
	}
	return isMinimal, nil
}

// isControlOf reports whether a pg_control begins with a system identifier.
func isControlOf(control []byte, system string) bool {
	if len(control) < 8 {
		return false
	}
	id := binary.NativeEndian.Uint64(control)
	return system == strconv.FormatUint(id, 10) || system == strconv.FormatInt(int64(id), 10) // SQL shows it with a sign
}

// limitsIn returns the settings that a recovery needs as high as the original had them. Their offset in pg_control
// differs between versions. They stand before a flag and the alignment, which a constant follows. Without that, it returns none.
func limitsIn(control []byte) (settings string) {
	names := []string{"max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions", "max_locks_per_transaction"}
	const word, alignment, most = 4, 8, 1 << 18
	order := binary.NativeEndian
	end := bytes.Index(control, order.AppendUint64(nil, math.Float64bits(1234567)))
	if end < (len(names)+3)*word {
		return ""
	}
	if order.Uint32(control[end-word:]) != alignment { // padding
		end -= word
	}
	at := end - (len(names)+2)*word
	for i, name := range names {
		value := order.Uint32(control[at+i*word:])
		if value > most {
			return ""
		}
		settings += fmt.Sprintf("%s = %d\n", name, value)
	}
	return settings
}
