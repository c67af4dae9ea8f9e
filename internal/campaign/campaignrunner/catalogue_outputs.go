package campaignrunner

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"senkei/checker"
	"senkei/internal/base/output"
	"senkei/internal/run/usage"
	"senkei/internal/sim/catalogue"
)

// These texts show that a file is an earlier output of "senkei bugs find"; see [output.File].
const (
	reportMark  = "# Known bugs\n\nThese bugs can be built into the reference node"
	pictureMark = `font-family="sans-serif" font-size="11">` + "\n<rect"
	planMark    = `"replay": "senkei `
)

// CatalogueOutputs names the files that are written from the results of [RunCatalogue].
type CatalogueOutputs struct {
	Report string // path of the Markdown page; empty for none
	Plans  string // directory for the new directed plans
}

func (o CatalogueOutputs) report() output.File {
	return output.File{Flag: "--report", Path: o.Report, Mark: reportMark}
}

// Prepare creates the report's directory. It returns a usage error if the report cannot be written, so that no search
// is wasted.
func (o CatalogueOutputs) Prepare() error {
	if o.Report != "" {
		_ = os.MkdirAll(filepath.Dir(o.Report), 0o755) // Validate reports a missing directory
	}
	if err := o.report().Validate(); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// Write writes the report with its pictures, and the new directed plans. It returns a summary of the results and their
// verdict, which is invalid if a directed plan ran and the expected check missed its bug.
func (o CatalogueOutputs) Write(ctx context.Context, results []catalogue.Result) (summary string, _ checker.Status, _ error) {
	pictures := strings.TrimSuffix(o.Report, filepath.Ext(o.Report)) // a directory next to the page
	page, err := catalogue.Page(results, filepath.Base(pictures))
	if err != nil {
		return "", checker.Unknown, err
	}

	for _, r := range results {
		if err := o.writePicture(ctx, pictures, r); err != nil {
			return "", checker.Unknown, err
		}
		if err := o.writeNewPlan(ctx, r); err != nil {
			return "", checker.Unknown, err
		}
	}
	if err := o.report().Write(ctx, output.Bytes([]byte(page.Text))); err != nil {
		return "", checker.Unknown, err
	}

	if page.Missed > 0 {
		return page.Summary, checker.Invalid, nil
	}
	return page.Summary, checker.Valid, nil
}

// writePicture writes the picture of r to dir, if it has one and there is a report to show it.
func (o CatalogueOutputs) writePicture(ctx context.Context, dir string, r catalogue.Result) error {
	if o.Report == "" || r.Picture == "" {
		return nil
	}

	_ = os.MkdirAll(dir, 0o755) // Write reports a missing directory
	file := output.File{Flag: "--report", Path: filepath.Join(dir, r.Bug+".svg"), Mark: pictureMark}
	return file.Write(ctx, output.Bytes([]byte(r.Picture)))
}

// writeNewPlan writes the directed plan of r, if the search has replaced the stored one.
func (o CatalogueOutputs) writeNewPlan(ctx context.Context, r catalogue.Result) error {
	if !r.New {
		return nil
	}

	text, err := json.MarshalIndent(r.Plan, "", "  ")
	if err != nil {
		return err
	}
	file := output.File{Flag: "--plans", Path: filepath.Join(o.Plans, r.Bug+".json"), Mark: planMark}
	return file.Write(ctx, output.Bytes(append(text, '\n')))
}
