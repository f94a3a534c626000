using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace Fleet.RealTime.Drill;

/// <summary>Turns the unchanged sample into a bad version, by adding to its services.</summary>
internal static class Defects
{
    /// <summary>An office that throws when it saves some sales.</summary>
    public static Action<IServiceCollection> Throws(string error, Func<(string Shop, string Receipt), bool> isAffected) =>
        services => services.InterceptDatabase(_ => new FailingSave(error, isAffected));

    /// <summary>A machine that writes the amount of a sale as an object, and can read no other form.</summary>
    public static void ChangesFormat(IServiceCollection services) =>
        services.PostConfigure<MeshOptions>(mesh => mesh.Serializer = new OtherFormat());

    /// <summary>Adds an interceptor to the sample's context, whose type is internal.</summary>
    public static void InterceptDatabase(this IServiceCollection services, Func<IServiceProvider, IInterceptor> create) => typeof(Defects)
        .GetMethod(nameof(Intercept), BindingFlags.Public | BindingFlags.Static)!
        .MakeGenericMethod(services.Single(service => service.ServiceType.IsSubclassOf(typeof(DbContext))).ServiceType)
        .Invoke(obj: null, [services, create]);

    public static void Intercept<TContext>(IServiceCollection services, Func<IServiceProvider, IInterceptor> create)
        where TContext : DbContext => services.ConfigureDbContext<TContext>((provider, options) => options.AddInterceptors(create(provider)));

    private sealed class FailingSave(string error, Func<(string Shop, string Receipt), bool> isAffected) : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
            eventData.Context!.ChangeTracker.Entries().Where(entry => entry.Metadata.ClrType.Name == "Booking").Select(entry => entry.CurrentValues)
                .Any(sale => isAffected((sale.GetValue<string>("Shop"), sale.GetValue<string>("Receipt"))))
                ? throw new InvalidOperationException(error)
                : new(result);
    }

    private sealed class OtherFormat : PayloadSerializer
    {
        public override ReadOnlyMemory<byte> Serialize(object? value)
        {
            if (value is null || !IsSale(value.GetType()))
                return NewtonsoftJson.Serialize(value);
            var sale = JObject.FromObject(value);
            sale["Amount"] = new JObject { ["Value"] = sale["Amount"], ["Currency"] = "EUR" };
            return NewtonsoftJson.Serialize(sale);
        }

        public override T Deserialize<T>(ReadOnlyMemory<byte> payload) =>
            IsSale(typeof(T)) ? throw new FormatException("the amount has no currency") : NewtonsoftJson.Deserialize<T>(payload);

        private static bool IsSale(Type type) => type.Name is "SaleV1" or "SaleV2";
    }
}
