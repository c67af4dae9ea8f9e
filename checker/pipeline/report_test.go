package pipeline_test

import (
	"senkei/checker/pipeline"
	"senkei/harness/report"
)

func init() { pipeline.RenderReport = report.WriteCheck }
