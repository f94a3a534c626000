using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>What a migration depends on. The golden file is the output of this class with the released package.</summary>
internal static class ModelDescription
{
    public static string OfAllStores()
    {
        Database sqlite = new(Provider.Sqlite, Connection: "");
        Database postgres = new(Provider.Postgres, Connection: "");
        Database shortened = postgres with { NewContext = options => new ShortStore(options) };
        return string.Join('\n', sqlite.Use(Describe), postgres.Use(Describe), shortened.Use(Describe));
    }

    private static string Describe(Store db)
    {
        IModel model = db.GetService<IDesignTimeModel>().Model;
        string entities = string.Join('\n', model.GetEntityTypes().Select(entity => entity.Name));
        return $"== {db.GetType().Name} on {db.Database.ProviderName}\n{entities}\n{model.ToDebugString()}\n{db.Database.GenerateCreateScript()}";
    }
}
