using System.Reflection;
using Xunit.Sdk;

namespace PeerPigeon.EntityFrameworkCore.Tests;

public enum Provider
{
    Sqlite,
    Postgres,
    MariaDb,
}

/// <summary>Runs a theory on SQLite.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnSqliteAttribute : DataAttribute
{
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Provider.Sqlite]];
}

/// <summary>Runs a theory on PostgreSQL. Skipped where there is none, unless <c>PIGEON_REQUIRE_INTEROP=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnPostgresAttribute : DataAttribute
{
    // Skipped where PostgreSQL is not installed. CI requires it.
    public OnPostgresAttribute() => Skip = Postgres.SkipReason;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Provider.Postgres]];
}
