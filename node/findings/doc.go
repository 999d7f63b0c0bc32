// Package findings turns audit results into decisions: which shards count as lost, and which
// operator may take one over. The steward and the ledger server share it, so that both choose
// alike. It stands on audit, repair and volume, and sends no request.
package findings
