package table_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history/formats/table"
)

func TestReadValueMayNameKey(t *testing.T) {
	const want = "0 write of 5 to a\n1 read of a = 5\n1 read of a = nothing"
	for _, text := range []string{
		"client,op,key,value,start,end,result\n0,put,a,5,1,2,ok\n1,get,a,a,3,4,5\n1,get,a,a,5,6,\n",
		`client,op,value,start,end,result
0,put,"{""key"":""a"",""value"":5}",1,2,ok
1,get,"{""key"":""a""}",3,4,5
1,get,"{""key"":""a""}",5,6,null
`,
		`client,op,value,start,end
0,put,"{""key"":""a"",""value"":5}",1,2
1,get,"{""key"":""a"",""value"":5}",3,4
1,get,"{""key"":""a"",""value"":null}",5,6
`,
	} {
		require.Equal(t, want, describeOps(read(t, text, table.Options{})), text)
	}
	require.Equal(t, "0 write of \"a\" to a\n1 read of a = \"a\"", describeOps(read(t, "client,op,key,value,start,end,result\n0,put,a,a,1,2,ok\n1,get,a,a,3,4,ok\n", table.Options{})))
}
