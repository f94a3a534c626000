namespace PeerPigeon.Transport;

/// <summary>The process's working directory, which may have been deleted, or be inaccessible after <c>sudo -u</c>.</summary>
internal static class WorkingDirectory
{
    /// <summary>Its path; null if the system cannot return one.</summary>
    public static string? Find()
    {
        try
        {
            return Environment.CurrentDirectory;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
