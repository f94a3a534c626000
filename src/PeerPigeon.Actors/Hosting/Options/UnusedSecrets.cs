using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Keeps a mesh from starting in an open network while its secret was set in a place that no mesh reads.</summary>
internal static class UnusedSecrets
{
    /// <param name="name">The declared mesh that is about to start without a key or a roster.</param>
    /// <param name="meshes">The options that the host's meshes use, by name.</param>
    /// <exception cref="ValidationException">A secret is set that none of them has.</exception>
    public static void CheckMesh(IServiceProvider services, OptionsSteps steps, string name, IReadOnlyDictionary<string, PeerOptions> meshes)
    {
        foreach (string missingMesh in steps.Names.Except(meshes.Keys, StringComparer.Ordinal))
            Check(steps.BuildUnused(missingMesh), $"for {OptionsSteps.Describe(missingMesh)}, which this host does not have");

        using IServiceScope scope = services.CreateScope();
        if (scope.ServiceProvider.GetService<MeshOptions>() is { } service)
            Check(service.Freeze(), "on a MeshOptions service, which no mesh reads");

        if (name == MeshRegistry.DefaultName)
            Check(services.GetRequiredService<IOptions<MeshOptions>>().Value.Freeze(), "directly on IOptions<MeshOptions>.Value");

        void Check(PeerOptions unread, string place)
        {
            if (FindUnused(unread, meshes.Values) is not { } option)
                return;
            string nameArgument = name == MeshRegistry.DefaultName ? "" : $"\"{name}\", ";
            throw new ValidationException($"{option} is set {place}, so {OptionsSteps.Describe(name)} would start without it; "
                + $"set it with Configure<MeshOptions>({nameArgument}…), or remove it");
        }
    }

    /// <summary>Checks a room that is about to open without a key or a roster, in a host without a default mesh.</summary>
    /// <exception cref="ValidationException">A secret is set for the default mesh, and the room does not have it.</exception>
    public static void CheckRoom(OptionsSteps steps, string name, PeerOptions room)
    {
        if (FindUnused(steps.BuildUnused(MeshRegistry.DefaultName), [room]) is { } option)
        {
            throw new ValidationException($"{option} is set for the default mesh, which this host does not have, so the room '{name}' would open "
                + "without it; use ConfigureAll<MeshOptions> or WithPeerPigeonRooms, or pass it to OpenAsync");
        }
    }

    /// <returns>The name of an option whose value no mesh has; null if there is none.</returns>
    private static string? FindUnused(PeerOptions unread, IEnumerable<PeerOptions> meshes) =>
        MeshSecret.AllOf(unread).Except(meshes.SelectMany(MeshSecret.AllOf)).Select(secret => secret.Option).FirstOrDefault();
}
