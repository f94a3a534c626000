using System.Reflection;

namespace PeerPigeon.Transport;

/// <summary>The version that all packages of the product share.</summary>
internal static class ProductVersion
{
    /// <summary>The version with its prerelease suffix, and without the commit.</summary>
    public static string Text { get; } =
        typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
