package lab

import "holdfast/testnet/sim"

// soakStepMessage is printed by soak for each step.
type soakStepMessage struct {
	Text string `json:"text"`
}

// MessageType implements cli.Message.
func (soakStepMessage) MessageType() string { return "soak_step" }

// soakSummaryMessage is printed by soak when all snapshots were read back.
type soakSummaryMessage struct {
	Seed          uint64 `json:"seed"`
	Steps         int    `json:"steps"`
	Backups       int    `json:"backups"`
	Restores      int    `json:"restores"`
	Harmed        int    `json:"harmed"`  // how often a node was harmed
	Seasons       int    `json:"seasons"` // rounds of faults
	Splits        int    `json:"splits"`
	Left          int    `json:"left"`
	ClientsKilled int    `json:"clients_killed"`
	Refused       int    `json:"refused"`
	Snapshots     int    `json:"snapshots"`
}

// MessageType implements cli.Message.
func (soakSummaryMessage) MessageType() string { return "summary" }

// benchMachineMessage is printed by bench before its results.
type benchMachineMessage struct {
	System    string `json:"system"`
	Cores     int    `json:"cores"`
	Accounted bool   `json:"accounted"` // the CPU time and memory of other processes were measured
}

// MessageType implements cli.Message.
func (benchMachineMessage) MessageType() string { return "bench_machine" }

// benchPrimitiveMessage is printed by bench for each basic operation that it has timed.
type benchPrimitiveMessage struct {
	Name    string  `json:"name"`
	What    string  `json:"what"`
	OneMBps float64 `json:"mb_s_one"` // of one copy alone
	MBps    float64 `json:"mb_s"`     // of all copies together
	Copies  int     `json:"copies"`
	CPU     float64 `json:"cpu_s_per_gb"`
}

// MessageType implements cli.Message.
func (benchPrimitiveMessage) MessageType() string { return "bench_primitive" }

// benchRowMessage is printed by bench for each measurement, with either latencies or throughput.
type benchRowMessage struct {
	Part     string  `json:"part"`
	Source   string  `json:"source"`
	Op       string  `json:"op"`
	Bytes    int64   `json:"bytes"`
	Files    int64   `json:"files"`
	Runs     int     `json:"runs"`
	Seconds  float64 `json:"seconds"` // the median
	ClientMB float64 `json:"rss_client_mb"`
	NodeMB   float64 `json:"rss_node_mb"`
	Segments int64   `json:"segments"`
	Complete bool    `json:"complete"`
	*benchLatency
	*benchThroughput
	*benchFloor
}

// MessageType implements cli.Message.
func (benchRowMessage) MessageType() string { return "bench_row" }

// benchLatency describes many small requests.
type benchLatency struct {
	Count int     `json:"count"`
	P50   float64 `json:"p50_ms"`
	P99   float64 `json:"p99_ms"`
}

// benchThroughput describes a transfer.
type benchThroughput struct {
	SecondsMin float64 `json:"seconds_min"`
	SecondsMax float64 `json:"seconds_max"`
	MBps       float64 `json:"mb_s"`
	MBpsMin    float64 `json:"mb_s_min"`
	MBpsMax    float64 `json:"mb_s_max"`
	ClientCPU  float64 `json:"cpu_client_s_per_gb"`
	NodesCPU   float64 `json:"cpu_nodes_s_per_gb"`
	RestCPU    float64 `json:"cpu_rest_s_per_gb"`
}

// benchFloor is what the basic operations of a transfer would cost alone.
type benchFloor struct {
	FloorMBps  float64     `json:"floor_mb_s"`
	FloorCPU   float64     `json:"floor_cpu_s_per_gb"`
	Terms      []benchTerm `json:"floor_terms"`
	FloorRatio float64     `json:"floor_ratio"`
	CPURatio   float64     `json:"cpu_ratio"`
}

// benchTerm is the share of one basic operation.
type benchTerm struct {
	Primitive string  `json:"primitive"`
	Factor    float64 `json:"factor"`
	CPU       float64 `json:"cpu_s_per_gb"`
}

// simMessage is printed by sim at its end.
type simMessage struct {
	Config               sim.Config `json:"config"`
	Code                 string     `json:"code"`
	OutageSeconds        float64    `json:"outage_seconds"`
	GraceSeconds         float64    `json:"grace_seconds"`
	ReplaceSeconds       float64    `json:"replace_seconds"`
	Vaults               int        `json:"vaults"`
	Annual               interval   `json:"annual"` // the probability of losing a segment in a year
	Nines                string     `json:"nines"`
	Causes               []simCause `json:"causes"`
	Histories            int        `json:"histories"`
	Segments             int        `json:"segments"`
	Lost                 int        `json:"lost"`
	VaultsHurt           int        `json:"vaults_hurt"`
	VaultLoss            interval   `json:"vault_loss"`
	LowestMargin         int        `json:"lowest_margin"`        // shards beyond k
	Traffic              interval   `json:"traffic_per_node_day"` // bytes of repair
	Rebuilt              int        `json:"rebuilt"`
	Needless             int        `json:"needless"`   // rebuilt shards whose holders came back
	Unreadable           interval   `json:"unreadable"` // the share of the time
	Formula              float64    `json:"formula"`
	FormulaRepairSeconds float64    `json:"formula_repair_seconds"`
	FormulaUnreadable    float64    `json:"formula_unreadable"`
}

// MessageType implements cli.Message.
func (simMessage) MessageType() string { return "testnet_sim" }

// simCause is one kind of year, and what it adds to the annual loss.
type simCause struct {
	Cause  string    `json:"cause"`
	Chance float64   `json:"chance"`
	Loss   interval  `json:"loss"`
	Adds   interval  `json:"adds"`
	Steps  []float64 `json:"steps"`
}

// interval is an estimate with its 95 % bounds.
type interval struct {
	Low      float64  `json:"low"`
	Estimate float64  `json:"estimate"`
	High     *float64 `json:"high"` // null if it is not known
	Method   string   `json:"method"`
}
