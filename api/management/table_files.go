package management

import (
	"time"
)

// FileCheck is the result of comparing a table's manifests with the store.
type FileCheck struct {
	Damaged  []DamagedFile `json:"damaged" doc:"The first unusable files of the heads of branches and tags, and the metadata file if it is missing."`
	More     bool          `json:"more,omitempty" doc:"There are further damaged files."`
	Refs     []string      `json:"refs,omitempty" doc:"The damaged branches and tags."`
	Intact   *IntactState  `json:"intact,omitempty" doc:"The newest intact state to which an undo can return, if a head is damaged."`
	Warnings []string      `json:"warnings,omitempty" doc:"Damage in older snapshots, misplaced rows, and checks that were left out."`

	Misplaced *MisplacedRows `json:"misplaced,omitempty" doc:"The data files of main with rows outside of their partition. They are no damage, but filters can miss those rows."`
}

// MisplacedRows describes the data files whose bounds contradict their partition values.
type MisplacedRows struct {
	Files   int               `json:"files"`
	File    string            `json:"file" doc:"One of the files."`
	Column  string            `json:"column" doc:"The source column of its wrong partition value."`
	Repairs map[string]string `json:"repairs" doc:"SQL that rewrites the rows, for spark, trino and, if it is safe, duckdb. Run one of them, and then compact the table."`
}

// DamagedFile is a file that is missing, has the wrong size, or can't be read.
type DamagedFile struct {
	Location string `json:"location"`
	Problem  string `json:"problem"`
}

// IntactState is an earlier state of a table that has all its files.
type IntactState struct {
	Revision uint64    `json:"revision" doc:"The revision for the undo."`
	Updated  time.Time `json:"updated" doc:"The time of the last commit that the state has."`
	Empty    bool      `json:"empty,omitempty" doc:"The table had no rows yet."`
}
