using PeerPigeon.Lab;

namespace PeerPigeon.Tests;

internal static class LabText
{
    /// <summary>Reads a lab file whose <c>lab</c> object has this content.</summary>
    public static LabPlan Read(string content)
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, $"lab {{ {content} }}");
            return LabFile.Read(new(file));
        }
        finally
        {
            File.Delete(file);
        }
    }
}
