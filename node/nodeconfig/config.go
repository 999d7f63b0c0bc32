package nodeconfig

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/p2p"
)

// Config is what an operator decides about a node: node.toml in the node's folder.
// A key that is not known is an error, never ignored. Sizes are numbers of bytes there, or
// text as in flags. A zero field has its default. The comments of the fields are the table in
// docs/reference/configuration.md.
type Config struct {
	// The network's name. Required.
	Network string `toml:"network"`
	// The failure domain. The zone `default` is a separate one for each operator.
	Zone string `toml:"zone"`
	// Addresses to listen on, such as `/ip4/0.0.0.0/tcp/4710`. Required.
	Listen []string `toml:"listen"`
	// Other nodes' addresses, with `/p2p/...`. A network's first node has none.
	Bootstrap []string `toml:"bootstrap,omitempty"`
	// The size of the main volume, including its trash. Required.
	Capacity int64 `toml:"capacity"`
	// The space for one vault's shards. A ledger of that size only raises an alert; see
	// docs/spec/protocol.md#resource-limits. Default: unlimited.
	VaultQuota int64 `toml:"vault_quota,omitzero"`
	// The loopback address of the admin listener; see docs/ops/README.md. Port 0 is any free port. Default:
	// [DefaultAdmin].
	Admin string `toml:"admin,omitempty"`

	// The most that the node erases in 24 hours. One shard always fits. Default: [holdfast/node/book.LeastBudget],
	// or 1/[holdfast/node/book.budgetPart] of the stored data if that is more.
	DeletionBudget int64 `toml:"deletion_budget,omitzero"`

	// Further disks, at most [MaxVolumes]; see docs/guides/node.md#add-a-disk.
	Volumes []VolumeConfig `toml:"volume,omitempty"`
	// Limits of bandwidth, at most [MaxLimits]; see docs/guides/node.md#limit-the-bandwidth.
	Limits []Limit `toml:"limit,omitempty"`
	// Addresses to advertise instead of those in `listen`.
	Announce []string `toml:"announce,omitempty"`
	// A DNS name that follows the node's address. It is advertised beside the addresses; see docs/guides/node.md.
	HostName string `toml:"hostname,omitempty"`
	// The router that is asked to forward the node's port: `auto`, `natpmp://IP` or a UPnP description URL. Default:
	// none is asked.
	Router string `toml:"router,omitempty"`
	// Whether the node relays for nodes that cannot be dialled; see docs/guides/node.md. Default: only in a closed
	// network.
	Relay *bool `toml:"relay,omitempty"`
	// Whose nodes may connect: [AdmissionOpen] for all, or [AdmissionRoster]. Default: [AdmissionOpen].
	Admission string `toml:"admission,omitempty"`
	// The file with the admitted operators, for `admission = "roster"`. A relative path begins at the node's folder.
	Roster string `toml:"roster,omitempty"`
	// Whose shards are taken: [VaultsOpen] for all vaults, or [VaultsListed]. Default: [VaultsOpen].
	Vaults string `toml:"vaults,omitempty"`

	// Whether the node builds its shards from those of other nodes, and serves them its own, so that backups send
	// once; see docs/guides/node.md#let-backups-send-once.
	BuildShards bool `toml:"build_shards,omitempty"`

	// The time between two rounds of audits; see docs/spec/custody.md#audits. Default:
	// [holdfast/node/audit.DefaultEvery].
	AuditEvery Duration `toml:"audit_every,omitzero"`
	// Samples per holder, vault and day, by all members together. More are taken where shards differ in size.
	// Default: [holdfast/node/audit.DefaultSamples].
	AuditSamples int `toml:"audit_samples,omitzero"`
	// The time between two inventories of a holder. Default: [holdfast/node/audit.DefaultInventory].
	InventoryEvery Duration `toml:"inventory_every,omitzero"`
	// Bytes per second that repair reads and writes, except to repair this node's damaged shards. -1 is unlimited.
	// Default: [holdfast/node/upkeep.DefaultRepairRate].
	RepairRate int64 `toml:"repair_rate,omitzero"`
	// How long a shard is kept after it has moved to another node. Default:
	// [holdfast/node/release.DefaultMovedAfter].
	MovedAfter Duration `toml:"moved_after,omitzero"`
	// How long a repair is left to each steward ahead of this one. Default:
	// [holdfast/node/upkeep.DefaultRepairTurn].
	RepairTurn Duration `toml:"repair_turn,omitzero"`
	// How long a holder may be silent before its shards are rebuilt. Default: [holdfast/node/audit.DefaultRepair].
	RepairAfter Duration `toml:"repair_after,omitzero"`

	// The period in which the node rereads all its shards and ledgers. Default:
	// [holdfast/node/volume.DefaultScrubEvery].
	ScrubEvery Duration `toml:"scrub_every,omitzero"`
	// Bytes per second for scrubbing. Default: [holdfast/node/volume.leastScrub], or enough to finish in 80 % of the
	// period.
	ScrubRate int64 `toml:"scrub_rate,omitzero"`

	// Where the node's alerts go; see docs/reference/configuration.md#notify.
	Notify notify.Config `toml:"notify,omitempty"`
}

// ErrConfig says that node.toml cannot be used.
var ErrConfig = errkind.New(errkind.Config, "node.toml cannot be used")

const (
	// ConfigName is the configuration file in the node's folder.
	ConfigName  = "node.toml"
	configLimit = 1 << 20
	configHead  = "# what this node offers; sizes are in bytes, or text as \"500GB\"; read when the node starts\n"

	// MinCapacity is the least space that a new node may offer: room for one row of a
	// segment coded 1/2, and for the ledger beside it.
	MinCapacity = 64 << 20

	// DefaultAdmin lets the system choose a port; the address then stands in the
	// node's folder.
	DefaultAdmin = "127.0.0.1:0"
)

// Validate checks what can be checked without opening anything.
func (c Config) Validate() error {
	const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789-"
	switch {
	case c.Network == "" || len(c.Network) > ledger.MaxNetwork || strings.Trim(c.Network, alphabet) != "":
		return fmt.Errorf("%w: network must have 1 to %d of a-z, 0-9 and -", ErrConfig, ledger.MaxNetwork)
	case len(c.Zone) > ledger.MaxName:
		return fmt.Errorf("%w: zone is longer than %d bytes", ErrConfig, ledger.MaxName)
	case len(c.Listen) == 0:
		return fmt.Errorf("%w: listen is missing", ErrConfig)
	case c.Capacity < 1:
		return fmt.Errorf("%w: capacity must be a number of bytes", ErrConfig)
	case c.VaultQuota < 0:
		return fmt.Errorf("%w: vault_quota must be a number of bytes", ErrConfig)
	case c.DeletionBudget < 0:
		return fmt.Errorf("%w: deletion_budget must be a number of bytes", ErrConfig)
	}
	if err := c.checkAudits(); err != nil {
		return err
	}
	for _, a := range c.Listen {
		if rest, ok := splitTCP(a); !ok || rest != "" {
			return fmt.Errorf("%w: listen: %q is not of the form /ip4/0.0.0.0/tcp/4710", ErrConfig, a)
		}
	}
	for _, a := range c.Announce {
		if rest, ok := splitTCP(a); !ok || rest != "" {
			return fmt.Errorf("%w: announce: %q is not of the form /ip4/192.0.2.1/tcp/4710", ErrConfig, a)
		}
	}
	if p2p.CheckHostName(c.HostName) != nil {
		return fmt.Errorf("%w: hostname: %.80q is not a host name, such as shop.example.net", ErrConfig, c.HostName)
	}
	if c.Router != "" {
		if err := p2p.CheckRouter(c.Router); err != nil {
			return fmt.Errorf("%w: router: %w", ErrConfig, err)
		}
	}
	if err := c.checkAdmission(); err != nil {
		return err
	}
	for _, a := range c.Bootstrap {
		if rest, ok := splitTCP(a); !ok || !strings.HasPrefix(rest, "p2p/") {
			return fmt.Errorf("%w: bootstrap: %q is not of the form /ip4/192.0.2.1/tcp/4710/p2p/12D3...", ErrConfig, a)
		}
	}
	return errors.Join(c.checkVolumes(), checkBandwidth(c.Limits), CheckAdmin(c.Admin), c.checkNotify())
}

func (c Config) checkNotify() error {
	if err := c.Notify.Check(); err != nil {
		return fmt.Errorf("%w: notify.%w", ErrConfig, err)
	}
	return nil
}

// checkAdmission judges who is let in, and what is taken.
func (c Config) checkAdmission() error {
	switch {
	case c.Admission != "" && c.Admission != AdmissionOpen && c.Admission != AdmissionRoster:
		return fmt.Errorf("%w: admission must be %q or %q", ErrConfig, AdmissionOpen, AdmissionRoster)
	case (c.Admission == AdmissionRoster) != (c.Roster != ""):
		return fmt.Errorf("%w: admission = %q and roster must be set together", ErrConfig, AdmissionRoster)
	case c.Vaults != "" && c.Vaults != VaultsOpen && c.Vaults != VaultsListed:
		return fmt.Errorf("%w: vaults must be %q or %q", ErrConfig, VaultsOpen, VaultsListed)
	}
	return nil
}

// checkAudits checks how this node audits, and how it reads its own volumes.
func (c Config) checkAudits() error {
	if c.RepairRate < -1 {
		return fmt.Errorf("%w: repair_rate must be a number of bytes, 0 for the default or -1 for no limit", ErrConfig)
	}
	if c.AuditSamples < 0 || c.ScrubRate < 0 {
		return fmt.Errorf("%w: audit_samples and scrub_rate must be numbers, 0 for the default", ErrConfig)
	}
	for _, d := range []struct {
		key string
		Duration
	}{
		{"audit_every", c.AuditEvery}, {"inventory_every", c.InventoryEvery}, {"repair_after", c.RepairAfter}, {"repair_turn", c.RepairTurn}, {"moved_after", c.MovedAfter}, {"scrub_every", c.ScrubEvery},
	} {
		if err := d.check(d.key, time.Second); err != nil {
			return err
		}
	}
	return nil
}

// splitTCP reads the host and the port that a multiaddr begins with.
func splitTCP(addr string) (rest string, ok bool) {
	part := strings.SplitN(addr, "/", 6)
	if len(part) < 5 || part[0] != "" || part[2] == "" || part[3] != "tcp" {
		return "", false
	}
	switch part[1] {
	case "ip4", "ip6", "dns", "dns4", "dns6":
	default:
		return "", false
	}
	if _, err := strconv.ParseUint(part[4], 10, 16); err != nil {
		return "", false
	}
	if len(part) == 6 {
		return part[5], true
	}
	return "", true
}

// SetCapacity changes how much the node in dir offers, from its next start on.
func SetCapacity(dir string, capacity int64) error {
	_, err := changeConfig(dir, func(c *Config) error {
		c.Capacity = capacity
		return nil
	})
	return err
}

// The words of node.toml for which vaults are taken.
const (
	VaultsOpen   = "open"
	VaultsListed = "listed"
)

// CheckAdmin refuses an admin listener that others could reach.
func CheckAdmin(addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("%w: admin: %v", ErrConfig, err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return fmt.Errorf("%w: admin must be a loopback address, not %s", ErrConfig, host)
	}
	return nil
}

// The words of node.toml for who is admitted.
const (
	AdmissionOpen   = "open"
	AdmissionRoster = "roster"
)
