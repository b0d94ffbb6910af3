package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/audit"
	"faultlab/cmd/internal/usage"
)

func (a *app) auditCommand() *cobra.Command {
	var job audit.Job
	c := &cobra.Command{
		Use:   "audit ADDRESS SHARD",
		Short: "Export and verify the log of a running settlement ledger",
		Long: `audit reads a shard from the ledger node at ADDRESS, and verifies it under that node's signed
Merkle root. Its steps are optional, and run in the order export, compact, receipt.

An export has one JSON file for each full segment of 256 entries. Existing files are verified again.
audit then confirms the export, so that a shard of an audited region may compact those entries.

Exit status: 0 verified; 1 a proof does not verify; 2 entries were compacted before their export;
254 bad arguments, or a request failed.`,
		Example: `  lab audit 127.0.0.1:7001 US1 --export archive
  lab audit 127.0.0.1:7001 US1 --receipt receipt.json`,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) != 2 || job.Export == "" && job.Receipt == "" {
				return usage.Errorf("lab audit needs an address, a shard, and --export or --receipt")
			}
			job.Address, job.Shard = args[0], args[1]
			switch err := job.Run(c.Context(), a.out); {
			case err == nil:
				return nil
			case errors.Is(err, audit.ErrInvalid):
				return &statusError{Failed, err}
			case errors.Is(err, audit.ErrIncomplete), c.Context().Err() != nil:
				return &statusError{Unknown, err}
			default:
				return usage.Errorf("%w", err)
			}
		},
	}
	c.Flags().StringVar(&job.Export, "export", "", "store the shard's entries in this `folder`")
	c.Flags().BoolVar(&job.Compact, "compact", false, "compact the shard without waiting for its retention period")
	c.Flags().StringVar(&job.Receipt, "receipt", "", "verify the reply of get_receipt in this `file` with a new proof")
	return c
}
