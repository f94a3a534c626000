using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The errors of drivers that report a number, and no SQLSTATE.</summary>
public sealed class SqlErrorsTests(Postgres postgres) : InboxSpec(postgres)
{
    [Theory]
    [InlineData(1205, true, false)]
    [InlineData(3960, true, false)]
    [InlineData(2601, false, true)]
    [InlineData(2627, false, true)]
    [InlineData(1213, false, false)]
    [InlineData(547, false, false)]
    public void Errors_of_SQL_Server_are_classified_by_number(int number, bool isConflict, bool isDuplicateKey)
    {
        DbUpdateException error = new("not saved", new SqlException(number));

        Assert.Equal(isConflict, SqlErrors.IsConflict(error));
        Assert.Equal(isDuplicateKey, SqlErrors.IsDuplicateKey(error));
    }

    [Fact]
    public async Task Victim_of_a_deadlock_on_SQL_Server_runs_again_in_the_same_delivery()
    {
        Database database = await NewDatabaseAsync();
        var runs = 0;

        Assert.True(await BookAsync(NewInbox("billing"), database, Sale(1), _ => ++runs == 1 ? throw new SqlException(1205) : Task.CompletedTask));

        Assert.Equal([1], database.Booked);
    }

    /// <summary>It has the name and the property of SqlClient's exception, which has no public constructor.</summary>
    [SuppressMessage("Design", "CA1032", Justification = "It stands for an error of the server.")]
    private sealed class SqlException(int number) : DbException
    {
        public int Number => number;
    }
}
