using System.Reflection;
using Xunit.Abstractions;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Repeats the theories of the other classes on MariaDB, with Oracle's provider. As their own rows, they could not be long tests.</summary>
[Trait("Category", "Long")]
public sealed class MariaDbTests(MariaDb server, Postgres postgres, ITestOutputHelper output) : IClassFixture<MariaDb>, IClassFixture<Postgres>
{
    private static readonly Dictionary<string, MethodInfo> Theories = typeof(MariaDbTests).Assembly.GetTypes()
        .SelectMany(type => type.GetMethods()).Where(RunsOnMariaDb).ToDictionary(method => $"{method.DeclaringType!.Name}.{method.Name}");

    public static TheoryData<string> Names => [.. Theories.Keys];

    [MariaDbTheory, MemberData(nameof(Names))]
    public async Task Passes(string test)
    {
        MethodInfo theory = Theories[test];
        ConstructorInfo constructor = theory.DeclaringType!.GetConstructors().Single();
        object[] fixtures = [postgres, output];
        var spec = (DatabaseSpec)constructor.Invoke(fixtures[..constructor.GetParameters().Length]);
        spec.MariaDb = server;
        try
        {
            await (Task)theory.Invoke(spec, [Provider.MariaDb])!;
        }
        finally
        {
            await spec.DisposeAsync();
        }
    }

    private static bool RunsOnMariaDb(MethodInfo method) => method.IsDefined(typeof(OnSqliteAttribute))
        && method.IsDefined(typeof(OnPostgresAttribute)) && !method.IsDefined(typeof(NotOnMariaDbAttribute));
}
